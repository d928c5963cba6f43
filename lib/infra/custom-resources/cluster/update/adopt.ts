import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { TAG } from '../../../../base/names.ts';
import { isVolumePresent } from '../../../../cluster/seen/is-there.ts';
import type { EbsVolumeSeen } from '../../../../cluster/seen/observation.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import {
  type AdoptedStateVolumes,
  findAdoptionProblems,
  findPartialAdoption,
} from '../../../../spec/groups/adoption.ts';
import { declaredLogicalIds } from '../../../../spec/groups/groups.ts';
import { zoneOf } from '../../../../spec/settings/network.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';
import type { DeploymentTools } from '../tools.ts';

type SpecWithDeployment = Pick<CommittedSpec, 'spec' | 'deployment'>;

export function adoptedBy({ deployment }: SpecWithDeployment): AdoptedStateVolumes {
  return deployment.adoptedVolumes ?? {};
}

/**
 * Checks before the first launch that each fixed IP address (logical ID) has exactly one EBS volume, existing or new,
 * which is unattached and in the right zone. With two volumes it would be unclear which one has the older state.
 * @throws DeploymentError `UnusableVolumes` with all problems
 */
export async function refuseUnusableStateVolumes(
  declared: SpecWithDeployment,
  { ec2, cluster }: DeploymentTools,
): Promise<void> {
  const { spec } = declared;
  const adopted = adoptedBy(declared);
  const volumes = (await readEbsVolumes(ec2, cluster)).filter(isVolumePresent);
  const problems = [
    ...findAdoptionProblems(spec, adopted),
    ...findPartialAdoption(spec, adopted),
    ...Object.entries(adopted).flatMap(([logicalId, id]) =>
      explainUnusableVolume(declared, volumes, logicalId, id, cluster),
    ),
    ...declaredLogicalIds(spec).flatMap(({ logicalId }) => explainSeveralVolumes(volumes, logicalId)),
  ];
  if (problems.length === 0) return;
  throw new DeploymentError('UnusableVolumes', `${problems.join('; ')}. Nothing was launched.`);
}

/**
 * Refuses to change which existing EBS volume a machine uses (`adoptVolumes`) after its first deployment, because
 * another volume contains another state of the Swarm.
 * @throws DeploymentError `UnusableVolumes`
 */
export function refuseAdoptionChange(before: SpecWithDeployment, after: SpecWithDeployment): void {
  const known = new Set(declaredLogicalIds(before.spec).map(({ logicalId }) => logicalId));
  const [adoptedBefore, adoptedAfter] = [adoptedBy(before), adoptedBy(after)];
  const others = declaredLogicalIds(after.spec)
    .map(({ logicalId }) => logicalId)
    .filter((logicalId) => known.has(logicalId) && adoptedBefore[logicalId] !== adoptedAfter[logicalId]);
  if (others.length === 0) return;
  const former = others
    .map((logicalId) => `${logicalId}: ${adoptedBefore[logicalId] ?? 'no adopted volume'}`)
    .join(', ');
  throw new DeploymentError(
    'UnusableVolumes',
    `adoptVolumes can't change after the first deployment. Restore the previous values: ${former}`,
  );
}

function explainUnusableVolume(
  { spec, deployment }: SpecWithDeployment,
  volumes: readonly EbsVolumeSeen[],
  logicalId: string,
  id: string,
  cluster: string,
): string[] {
  const volume = volumes.find((candidate) => candidate.id === id);
  if (volume?.logicalId !== logicalId) {
    const tags = `Key=${TAG.cluster},Value=${cluster} Key=${TAG.logicalId},Value=${logicalId}`;
    return [
      `${id} does not exist or lacks the tags of ${logicalId}. ` +
        `If it is the right volume, add them: aws ec2 create-tags --resources ${id} --tags ${tags}`,
    ];
  }
  if (volume.mark !== undefined) {
    return [`${id} is tagged ${volume.mark}, so ${logicalId} must not use its state`];
  }
  if (volume.state !== 'available') {
    const attached = volume.attachedTo === undefined ? '' : ` and attached to ${volume.attachedTo}`;
    return [`${id} is ${volume.state}${attached}; detach it first`];
  }
  const zone = deployment.subnets[zoneOf(spec.network, logicalId) ?? -1]?.zone;
  if (volume.zone === zone) return [];
  return [`${id} is in ${volume.zone}, but ${logicalId} is in ${zone}; copy the volume through a snapshot`];
}

function explainSeveralVolumes(volumes: readonly EbsVolumeSeen[], logicalId: string): string[] {
  const volumeIds = volumes
    .filter((candidate) => candidate.logicalId === logicalId && candidate.mark === undefined)
    .map(({ id }) => id);
  if (volumeIds.length < 2) return [];
  return [
    `${logicalId} has several volumes: ${volumeIds.sort().join(', ')}. ` +
      `Name the right one in adoptVolumes, and remove the tag ${TAG.logicalId} from the others`,
  ];
}
