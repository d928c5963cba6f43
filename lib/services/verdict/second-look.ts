import { findUnnamedPaths } from '../compose/mounts/unnamed/unnamed-volumes.ts';
import { adviseVolumeLine, describeDataLossAtPath } from '../compose/mounts/unnamed/words.ts';
import { nameOf } from '../docker/service-spec.ts';
import type { PlannedStack } from '../model/planned.ts';
import { resultOrError } from '../model/side-work.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { planStack } from '../plan/plan-stack.ts';
import { risksOf } from '../rules/data/at-risk.ts';
import { outlineOf } from '../swarm/specs/mounts.ts';

/**
 * Checks after a service's first start where it keeps data, which no engine could tell before. It does so by planning
 * the same files again.
 * @returns the warnings that the first plan lacked
 */
export async function checkDataAfterFirstStart(
  { clock, session }: DeployContext,
  planned: PlannedStack,
): Promise<readonly string[]> {
  const { plan, bundle } = planned;
  const names = plan.changes.flatMap(({ name, watch }) => (watch?.needsSecondLook ? [name] : []));
  if (names.length === 0) return [];
  const secondPlan = await resultOrError(clock, () => planStack(session, bundle, planned.input));
  if (secondPlan instanceof Error)
    return [`can't check where ${names.join(', ')} keeps data; run \`everswarm doctor\``];
  const empty = names
    .filter((name) => !plan.evidence?.images.has(name))
    .flatMap((name) => warnOfEmptyVolumes(name, secondPlan, planned));
  return [...(secondPlan.risks ?? []), ...empty].filter((warning) => plan.warnings.every((known) => known !== warning));
}

/** Warns about the folders that an image turns out to declare as `VOLUME`, and that have no data yet. */
function warnOfEmptyVolumes(
  name: string,
  { evidence, before }: StackPlan,
  { bundle }: PlannedStack,
): readonly string[] {
  const { stack, tree, results } = bundle;
  const storage = results.storage?.get(name);
  const spec = before.services.find((service) => nameOf(service) === `${stack}_${name}`)?.Spec;
  if (storage === undefined || spec === undefined) return [];
  const knownPaths = [
    ...(results.unnamed?.get(name)?.paths ?? []).map(({ target }) => target),
    ...outlineOf(spec).mounts.map(({ target }) => target),
    ...risksOf(spec, evidence?.tasks.get(name) ?? []).map(({ path }) => path),
  ];
  const found = 'its image declares that `VOLUME`, which was unknown until a machine had pulled the image';
  return findUnnamedPaths(tree, name, { ...storage, image: evidence?.images.get(name) })
    .paths.filter(({ target, kind }) => kind !== 'cache' && !knownPaths.includes(target))
    .map(({ target }) => describeDataLossAtPath(name, target, { found, remedy: adviseVolumeLine(name, target) }));
}
