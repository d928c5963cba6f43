import { containerOf, imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { withoutDigest } from '../../docker/spec-parts.ts';
import { isBuiltFor } from '../../docker/stand-in.ts';
import type { PlanLookups } from '../../model/plan-input.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import { BUILT_IMAGE } from '../../rules/inventory/describe-service.ts';
import { isTransientSessionError } from '../../swarm/session.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { hasPrivateHost, listHostsAndPaths } from '../../swarm/specs/private-host.ts';
import type { JudgedPlan } from '../decide-plan.ts';

/**
 * Returns the problems of a refused deployment. If its files are those of an earlier release, the person wants to go
 * back, so the problems name `rollback`, which few of them stop.
 */
export async function nameRollbackIfEarlier(
  { plan, specs, problems }: JudgedPlan,
  { readVersions }: PlanLookups,
): Promise<readonly ServiceProblem[]> {
  const { stack, before } = plan;
  if (problems.length === 0 || !before.kept.some(({ about }) => about?.hasSpecs ?? true)) return problems;
  // The problems help the person more than an error about this hint would.
  const versions = await readVersions(stack).catch((error: unknown) =>
    isTransientSessionError(error) ? [] : Promise.reject(error),
  );
  const running = before.services.map(({ Spec }) => Spec);
  const isEarlier = [describeLayout, describeCode].some((describe) => {
    const isIn = (version: readonly ServiceSpec[]) => (spec: ServiceSpec) =>
      version.some((one) => one.Name === spec.Name && describe(one) === describe(spec));
    const isSameAsFiles = (version: readonly ServiceSpec[]) => specs.every(isIn(version));
    const removesService = plan.changes.some(({ verb }) => verb === 'remove');
    if (!isSameAsFiles(running)) return versions.some(isSameAsFiles);
    return removesService && versions.some((version) => isSameAsFiles(version) && version.length === specs.length);
  });
  const hint = `To return to the previous release, run \`everswarm rollback ${stack}\` instead`;
  return isEarlier ? problems.map((problem) => ({ ...problem, remedy: `${problem.remedy}. ${hint}` })) : problems;
}

/** Describes a service without the digest of its image, because the same sources can build another one. */
function describeLayout(spec: ServiceSpec): string {
  const image = isBuiltFor(imageOf(spec), spec.Name ?? '') ? BUILT_IMAGE : withoutDigest(imageOf(spec));
  const mounts = outlineOf(spec).mounts.map(({ volume, target }) => `${volume}:${target}`);
  return JSON.stringify([image, mounts.toSorted(), listHostsAndPaths(spec), hasPrivateHost(spec)]);
}

function describeCode(spec: ServiceSpec): string {
  const { Env, Args } = containerOf(spec);
  return JSON.stringify([describeLayout(spec), imageOf(spec), (Env ?? []).toSorted(), Args ?? []]);
}
