import { listTemplateTargets } from '../../spec/flavors/render-flavors.ts';
import { maxMachineCount } from '../../spec/groups/groups.ts';
import type { ClusterSpec, Deployment } from '../../spec/spec.ts';
import { type BootOptions, BootScriptError, renderBoot } from './boot.ts';

/** The parsed `swarm.yaml` and the resources that CloudFormation has created for it, which a boot script needs. */
export interface BootableSpec {
  readonly spec: ClusterSpec;
  readonly deployment: Pick<Deployment, 'logGroup' | 'volumes'>;
}

/**
 * The options of a boot script that describe the EBS volume with Docker's data, on a machine with a fixed IP address.
 */
export type BootVolume = Pick<BootOptions, 'volumeId' | 'volumeHistory' | 'reserved'>;

/**
 * A placeholder for an EBS volume that doesn't exist yet. It is shorter than a real ID, so that the check never refuses
 * a boot script that would fit EC2's size limit.
 */
const NEW_VOLUME = { volumeId: 'vol-0' };

/**
 * Checks that the boot script of each machine of a group can be rendered.
 * @param volumeOf the EBS volume of a machine with a fixed IP address; by default the one that CloudFormation created
 * @returns why a script can't be rendered, or `undefined` if all can
 */
export function findBootProblem(
  committed: BootableSpec,
  group: string,
  volumeOf?: (logicalId: string) => BootVolume,
): string | undefined {
  const { spec, deployment } = committed;
  try {
    for (const logicalId of listTemplateTargets(spec, group)) {
      if (logicalId === undefined) {
        renderBoot({ committed, group });
        continue;
      }
      const volumeId = deployment.volumes?.[logicalId];
      const volume: BootVolume = volumeId === undefined ? NEW_VOLUME : { volumeId, volumeHistory: 'used' };
      renderBoot({ committed, group, logicalId, ...volume, ...volumeOf?.(logicalId) });
    }
    return undefined;
  } catch (error) {
    // Any error in rendering the boot script is returned as a problem, because the same error would make a real launch
    // fail.
    return error instanceof Error ? error.message : String(error);
  }
}

/**
 * Lists the names of the groups for which `swarm.yaml` allows at least one machine, and which so need a boot script.
 */
export function listLaunchingGroups({ groups }: ClusterSpec): readonly string[] {
  return Object.entries(groups).flatMap(([name, group]) => (maxMachineCount(group) > 0 ? [name] : []));
}

/**
 * Finds the boot scripts that a change of `swarm.yaml` would break. A problem that existed before is left out, because
 * it must not block changes to other groups.
 */
export function findNewBootProblems(after: BootableSpec, before?: BootableSpec): readonly string[] {
  return listLaunchingGroups(after.spec).flatMap((group) => {
    const problem = findBootProblem(after, group);
    if (problem === undefined) return [];
    const existedBefore =
      before && listLaunchingGroups(before.spec).includes(group) && findBootProblem(before, group) === problem;
    return existedBefore ? [] : [problem];
  });
}

/**
 * Checks the boot scripts before AWS resources exist, with the shortest names that those could get.
 * @throws BootScriptError
 */
export function checkBootScripts(spec: ClusterSpec): void {
  const problems = findNewBootProblems({ spec, deployment: { logGroup: '-' } });
  if (problems.length > 0) throw new BootScriptError(problems.join('\n'));
}
