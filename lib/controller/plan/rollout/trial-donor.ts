import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { volumesAt } from '../../../cluster/disks/homes-in-use.ts';
import { localDataRefusal } from '../../../cluster/disks/local-data.ts';
import { isOutdated } from '../../../cluster/groups/groups.ts';
import { isInService } from '../../../cluster/groups/in-service.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import { isPausedByUs, takesTasks } from '../../../cluster/swarm/swarm-view.ts';
import type { TrialEvidence } from '../../../cluster/trials/judge.ts';
import type { TrialCandidate } from '../../../cluster/trials/records.ts';
import type { Draft } from '../draft.ts';

/*
 * Swarm moves no task to a new machine by itself. So the trial of an AMI drains one old machine, the donor. That takes
 * tasks again as soon as it is empty, so those that fail on the new machine have a place.
 */

/** Unknown is not zero: in a large Swarm, the leader counts no tasks. */
export function hasTasks(cluster: Cluster, machine: Machine): boolean {
  return cluster.nodesOf(machine).some((node) => takesTasks(node) && node.tasks !== 0);
}

/** The old machine with the most tasks and no data; `undefined`: there is none, or the candidate needs none. */
export function chooseDonor(
  cluster: Cluster,
  members: readonly Machine[],
  { candidate, services }: TrialEvidence,
): TrialCandidate['donor'] {
  if (candidate.donor !== undefined || !cluster.nodesOn(candidate.instanceId).some(takesTasks)) return undefined;
  if (services.some(({ mode, runningHere }) => mode === 'replicated' && runningHere > 0)) return undefined;
  const tasksOn = (machine: Machine) => cluster.nodesOf(machine)[0]?.tasks ?? 0;
  const donor = members
    .filter((machine) => isOutdated(machine) && isInService(cluster, machine) && hasTasks(cluster, machine))
    .sort((a, b) => tasksOn(b) - tasksOn(a))
    .find((machine) => !hasData(cluster, machine));
  return donor && { instanceId: donor.instance.id, until: cluster.now + LIMITS.trialDoubt };
}

function hasData(cluster: Cluster, { instance, logicalId }: Machine): boolean {
  return volumesAt(cluster.records, logicalId).length > 0 || localDataRefusal(cluster, [instance]) !== undefined;
}

/** @returns true if the donor has no more tasks to give */
export function drainDonor(cluster: ClusterWithQuorum, draft: Draft, instanceId: string): boolean {
  const node = cluster.nodesOn(instanceId).find(({ state }) => state === 'ready');
  if (node === undefined) return true;
  if (!takesTasks(node) && !isPausedByUs(node)) return !node.drainedByUs || node.tasks === 0;
  const reason = `the tasks of ${instanceId} try the new AMI`;
  draft.actOnNode('drainNodes', { nodeId: node.id, via: cluster.swarm.via, reason });
  return false;
}
