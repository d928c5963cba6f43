/** Decides which services the undo of a failed `deploy` may touch, and to which specs they return. */
import { imageOf, nameOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { withNamedNetworks } from '../../docker/spec-parts.ts';
import type { KeptPart } from '../../model/failure-report.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import type { NumberedRelease } from '../../swarm/history.ts';
import type { PreviousSpecs } from '../../swarm/manager.ts';
import { compareSpecs } from '../../swarm/specs/compare-specs.ts';
import type { ServiceChange } from '../../swarm/write-log.ts';
import { type KeptService, unpackAskedSpecs, unpackPreviousServices } from '../record/content.ts';

/** What the automatic rollback of a failed `deploy` knows about the failed deployment. */
interface FailedWrites {
  /** The stack's services and releases as they were when the failed deployment was planned. */
  readonly before: StackNow;
  readonly changes: readonly ServiceChange[];
}

/**
 * The specs that services had just before a command changed them, by each service's full name. The spec is `undefined`
 * if the command has created the service.
 */
export type ReplacedSpecs = ReadonlyMap<string, ServiceSpec | undefined>;

/** The services that the undo of a failed `deploy` may touch, and the specs to which they return. */
export interface UndoScope {
  /** The service specs that the failed deployment has replaced. The automatic rollback touches no other service. */
  readonly replaced: ReplacedSpecs;
  /** The stack's services with the specs that they had before the failed deployment. */
  readonly services: readonly KeptService[];
  /** The services that keep their new version, because a return could do harm. @default none */
  readonly staying?: readonly KeptPart[];
  /** The stack's releases, if they were just read. Visitors get errors while the undo is planned. @default unread */
  readonly stored?: PreviousSpecs;
  /** False if the release has started no migration, so that none can still be running. @default true */
  readonly hasMigrated?: boolean;
}

/** Finds the newest release, or the release of its command's first run if the user has repeated that command. */
export function findFirstRunOf(history: readonly NumberedRelease[]): NumberedRelease | undefined {
  const [newest] = history;
  return history.find(({ number }) => number === newest?.about?.continues) ?? newest;
}

/**
 * Decides which services the automatic rollback of a failed `deploy` changes, and which specs they get.
 * @param firstRun the history entry of the failed deployment. If the user has repeated an interrupted command, it is
 * the entry of the first attempt, whose changes are rolled back as well.
 */
export function findUndoScope(failed: FailedWrites, firstRun: NumberedRelease, isRepeated: boolean): UndoScope {
  const { before, changes } = failed;
  const replacedByThisRun = changes.map(({ name, replaced }) => [name, replaced] as const);
  const replaced = new Map([...replacedByThisRun, ...(isRepeated ? inferEarlierWrites(firstRun, before) : [])]);
  const recorded = unpackPreviousServices(firstRun);
  const services = recorded.map((service) => {
    const name = nameOf({ Spec: service.spec });
    const spec = replaced.get(name);
    // A service normally returns to the spec that was stored in the history when the deployment began. But if Swarm
    // rolled the service back by itself before the deployment updated it, that stored spec is outdated. The service
    // then returns to the spec that it had just before the update.
    const isAsPlanned =
      spec === undefined || (!isRepeated && isSameSpec(spec, findService(before, name)?.Spec, before));
    return isAsPlanned ? service : { ...service, spec: withNamedNetworks(spec, before.networks) };
  });
  return { replaced, services };
}

/**
 * Infers from the Swarm's services which of them an interrupted `deploy` has changed, because its log of
 * changes was lost with its process.
 */
function inferEarlierWrites(firstRun: NumberedRelease, now: StackNow): ReplacedSpecs {
  const byName = (specs: readonly ServiceSpec[]) => new Map(specs.map((Spec) => [nameOf({ Spec }), Spec]));
  const recorded = byName(unpackPreviousServices(firstRun).map(({ spec }) => spec));
  const asked = byName(unpackAskedSpecs(firstRun));
  const replaced = new Map<string, ServiceSpec | undefined>();
  for (const name of new Set([...recorded.keys(), ...asked.keys()])) {
    const [former, deployedSpec, present] = [recorded.get(name), asked.get(name), findService(now, name)];
    const wasPlanned = deployedSpec === undefined ? present === undefined : !isSameSpec(former, deployedSpec, now);
    const isRolledBack = present?.UpdateStatus?.State?.startsWith('rollback') === true;
    if (!wasPlanned || isRolledBack || isSameSpec(former, present?.Spec, now)) continue;
    // Chooses the spec that the service had before the interrupted command updated it. That is normally the spec in the
    // history (`former`). But if Swarm's `PreviousSpec` has an image that is neither in the history nor in the
    // deployment, Swarm had rolled the service back before the update, so `PreviousSpec` is used.
    const previous = present?.PreviousSpec;
    const hasOtherImage = previous && former && ![former, deployedSpec].map(imageOf).includes(imageOf(previous));
    replaced.set(name, hasOtherImage ? previous : former);
  }
  return replaced;
}

function findService({ services }: StackNow, name: string) {
  return services.find((service) => nameOf(service) === name);
}

function isSameSpec(one: ServiceSpec | undefined, other: ServiceSpec | undefined, { networks }: StackNow): boolean {
  if (one === undefined || other === undefined) return one === other;
  return compareSpecs(one, other, networks).length === 0;
}
