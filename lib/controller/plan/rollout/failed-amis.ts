import type { Cluster } from '../../../cluster/cluster.ts';
import { describeFailedAmi, findFailedAmis } from '../../../cluster/trials/failed-amis.ts';
import type { Held } from '../action.ts';

/** Tells people that a new AMI has failed. These reports are only in the status, because no action waits for them. */
export function findFailedAmiHolds(cluster: Cluster): readonly Held[] {
  return findFailedAmis(cluster).map((failed) => ({
    rule: 'ami-failed',
    subject: failed.group,
    reason: describeFailedAmi(failed),
    until: undefined,
  }));
}
