import { RELEASE_LABEL } from '../../base/names.ts';
import { reachedFrom } from '../compose/order/needs.ts';
import { NO_ORDER } from '../compose/order/start-order.ts';
import { commandWords } from '../compose/values/command-words.ts';
import { containerOf, nameOf, type ServiceSpec, shortName } from '../docker/service-spec.ts';
import type { PlannedStack } from '../model/planned.ts';
import { type StackChange, type StackPlan, writtenServices } from '../model/stack-plan.ts';
import { runsOnce } from '../swarm/specs/condition.ts';
import { type EntrypointPassage, passageOf, scriptOf } from './entrypoint.ts';

/** A command that must succeed before a service changes. */
export interface ReleaseStep {
  /** The service's name without the stack's. */
  readonly service: string;
  /** The command as it is in the file. */
  readonly line: string;
  readonly command: readonly string[];
  readonly spec: ServiceSpec;
}

/** The release steps of the services that a plan adds or changes. */
export function releaseSteps({ changes }: StackPlan): readonly ReleaseStep[] {
  return changes.flatMap((change) => releaseStepOf(change) ?? []);
}

export function releaseStepOf({ kind, verb, name, spec }: StackChange): ReleaseStep | undefined {
  const line = spec?.Labels?.[RELEASE_LABEL]?.trim();
  if (kind !== 'service' || verb === 'remove' || spec === undefined || line === undefined) return undefined;
  const split = commandWords(line);
  // `compose/checks/check-labels.ts` has reported the others.
  return 'words' in split ? { service: name, line, command: split.words, spec } : undefined;
}

/** How a step gets through the entrypoint of the file, or else of the image. */
export function stepPassage({ service, spec, command }: ReleaseStep, { evidence }: StackPlan): EntrypointPassage {
  const own = containerOf(spec).Command ?? [];
  const image = evidence?.images.get(service);
  // The machines of an older cluster tell the entrypoint only of an image without a command.
  const ofImage = image?.entrypoint ?? (image && scriptOf(image.command)?.length === 0 ? image.command : []);
  return passageOf(own.length > 0 ? own : ofImage, command);
}

/** The services that come before the release steps: those that they need, if they are new or must end. */
export function neededServices({ bundle, plan }: PlannedStack): ReadonlySet<string> {
  const { needs, once } = bundle.results.order ?? NO_ORDER;
  const own = releaseSteps(plan).map(({ service }) => service);
  const needed = reachedFrom(needs, own);
  const first = writtenServices(plan).filter(({ name, verb }) => verb === 'add' || once.get(name)?.isAwaited);
  // An earlier command may have left a migration running.
  const running = plan.before.services
    .flatMap((service) => (runsOnce(service.Spec) ? [shortName(nameOf(service), plan.stack)] : []))
    .filter((name) => once.get(name)?.isAwaited && plan.before.conditions.get(name) !== 'finished');
  // Their own release steps come first.
  return new Set(
    [...first.map(({ name }) => name), ...running].filter((name) => needed.has(name) && !own.includes(name)),
  );
}
