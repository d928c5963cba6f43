import { CreateTagsCommand } from '@aws-sdk/client-ec2';
import { TAG } from '../../../../base/names.ts';
import type { VolumeMark } from '../../../../cluster/seen/observation.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import { declaredLogicalIds } from '../../../../spec/groups/groups.ts';
import type { DeclaredCluster } from '../../cloudformation/request.ts';
import type { DeploymentTools } from '../tools.ts';
import { adoptedBy } from './adopt.ts';

/**
 * Tags the volumes `retired` that the controller of an earlier cluster of this name created, for example from a backup.
 * CloudFormation doesn't delete them with their stack, so a new cluster would have two volumes for a logical ID. It
 * starts with the stack's new ones. Call this only before the first launch, and not if the user retains volumes: then a
 * missing `adoptVolumes` is probably a mistake.
 */
export async function retireLeftStateVolumes(
  declared: DeclaredCluster,
  { ec2, cluster }: Pick<DeploymentTools, 'ec2' | 'cluster'>,
): Promise<void> {
  const adopted = new Set(Object.values(adoptedBy(declared)));
  const own = new Set(declaredLogicalIds(declared.spec).map(({ logicalId }) => logicalId));
  const left = (await readEbsVolumes(ec2, cluster)).filter(
    ({ id, logicalId, mark, state, byController }) =>
      byController === true &&
      mark === undefined &&
      state === 'available' &&
      own.has(logicalId ?? '') &&
      !adopted.has(id),
  );
  if (left.length === 0) return;
  const Tags = [{ Key: TAG.mark, Value: 'retired' satisfies VolumeMark }];
  await ec2.send(new CreateTagsCommand({ Resources: left.map(({ id }) => id), Tags }));
}
