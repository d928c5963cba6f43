import { isUnauthorized } from '../../aws/errors.ts';
import type { Bundle } from '../compose/bundle.ts';
import { nameOf, shortName } from '../docker/service-spec.ts';
import type { PlanOptions } from '../model/stack-plan.ts';
import { risksOf } from '../rules/data/at-risk.ts';
import { keptPaths } from '../rules/unnamed/mounts.ts';
import type { PlanAnswer } from '../swarm/answers.ts';
import type { EngineEvidence } from '../swarm/look.ts';

/** Reads the facts about disks if only volumes without a name need them. @throws OperateError, AWS's errors */
export async function withDiskFacts(
  options: PlanOptions,
  { stack, results, evidence }: Pick<Bundle, 'stack' | 'results'> & { readonly evidence: EngineEvidence },
  { services }: PlanAnswer,
): Promise<PlanOptions> {
  if (options.volumes !== undefined || options.readVolumes === undefined) return options;
  const running = services.map((service) => ({ name: shortName(nameOf(service), stack), current: service.Spec }));
  const hasDisks = running.some((service) => keptPaths(stack, service).length > 0);
  const isNew = [...(results.unnamed ?? [])].some(
    ([name, { paths }]) => paths.some(({ kind }) => kind !== 'cache') && !running.some((one) => one.name === name),
  );
  const isAtRisk = running.some(({ name, current }) => risksOf(current, evidence.tasks.get(name) ?? []).length > 0);
  if (!hasDisks && !isNew && !isAtRisk) return options;
  try {
    return { ...options, volumes: await options.readVolumes() };
  } catch (error) {
    // Files without a volume need no such rights. The plan warns of the data.
    if (!hasDisks && isUnauthorized(error)) return options;
    throw error;
  }
}
