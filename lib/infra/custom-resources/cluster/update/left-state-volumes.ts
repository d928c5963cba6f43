import { CreateTagsCommand } from '@aws-sdk/client-ec2';
import { TAG } from '../../../../base/names.ts';
import type { VolumeMark } from '../../../../cluster/seen/observation.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import { declaredLogicalIds } from '../../../../spec/groups/groups.ts';
import type { DeclaredCluster } from '../../cloudformation/request.ts';
import type { DeploymentTools } from '../tools.ts';
import { adoptedBy } from './adopt.ts';

/**
 * Tags EBS volumes as `retired` if the controller of an earlier cluster with this name created them, for example from a
 * backup. CloudFormation doesn't delete those, so a machine of the new cluster would otherwise have two volumes. Call
 * this only before the first launch, and not if the user retains volumes: then a missing `adoptVolumes` is probably a
 * mistake.
 */
export async function retireLeftStateVolumes(
  declared: DeclaredCluster,
  { ec2, cluster }: Pick<DeploymentTools, 'ec2' | 'cluster'>,
): Promise<void> {
  const adopted = new Set(Object.values(adoptedBy(declared)));
  const declaredIds = new Set(declaredLogicalIds(declared.spec).map(({ logicalId }) => logicalId));
  const left = (await readEbsVolumes(ec2, cluster)).filter(
    ({ id, logicalId, mark, state, byController }) =>
      byController === true &&
      mark === undefined &&
      state === 'available' &&
      declaredIds.has(logicalId ?? '') &&
      !adopted.has(id),
  );
  if (left.length === 0) return;
  const Tags = [{ Key: TAG.mark, Value: 'retired' satisfies VolumeMark }];
  await ec2.send(new CreateTagsCommand({ Resources: left.map(({ id }) => id), Tags }));
}
