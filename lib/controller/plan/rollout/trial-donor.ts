import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { volumesAt } from '../../../cluster/disks/homes-in-use.ts';
import { isOutdated } from '../../../cluster/groups/groups.ts';
import { isInService } from '../../../cluster/groups/in-service.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import { isPausedByUs, takesTasks } from '../../../cluster/swarm/swarm-view.ts';
import {
  countFailuresWithoutSuccess,
  type TrialEvidence,
  type TrialJudgement,
} from '../../../cluster/trials/evidence.ts';
import type { TrialCandidate } from '../../../cluster/trials/records.ts';
import type { Draft } from '../draft.ts';

/*
 * Swarm moves no task to a new machine by itself. So the test of a new AMI drains one old machine, the donor. The donor
 * takes tasks again as soon as it is empty, so that tasks which fail on the new machine have a place.
 */

/**
 * True if the machine may have tasks. An unknown count is not zero, because the leader of a large Swarm counts none.
 */
export function hasTasks(cluster: Cluster, machine: Machine): boolean {
  return cluster.nodesOf(machine).some((node) => takesTasks(node) && node.tasks !== 0);
}

interface DonorSearch {
  readonly cluster: Cluster;
  readonly draft: Draft;
  /** The machines of the group. */
  readonly members: readonly Machine[];
}

/** Tasks that have failed on the machine that tests a new AMI get this many more attempts there at once. */
const MAX_RETRIES = 2;
/** After this many failures, Swarm has retried by itself, and prefers other nodes (swarmkit, `scheduler.go`). */
const FAILURES_TO_AVOID_NODE = 5;

/**
 * Chooses an old machine to drain (a donor) if the machine that tests a new AMI needs tasks: it has had none, or its
 * few tasks have failed and run elsewhere now. A single failure, for example of a pull, says nothing about the AMI
 * until it repeats.
 * @returns `undefined` if the machine needs no tasks, or no other machine can give any
 */
export function assignDonor(
  search: DonorSearch,
  { evidence, finding }: { readonly evidence: TrialEvidence; readonly finding: TrialJudgement },
): TrialCandidate | undefined {
  const { cluster } = search;
  const { candidate, services } = evidence;
  const isRetry = candidate.donor !== undefined;
  const runsTasks = services.some(({ mode, runningHere }) => mode === 'replicated' && runningHere > 0);
  const needsTasks = finding.kind === 'works' ? !runsTasks : finding.isPast === true;
  if (!needsTasks || !cluster.nodesOn(candidate.instanceId).some(takesTasks)) return undefined;
  const failures = countFailuresWithoutSuccess(evidence);
  const retries = (candidate.retries ?? 0) + (isRetry ? 1 : 0);
  if (failures >= FAILURES_TO_AVOID_NODE || (isRetry && failures === 0)) return undefined;
  if (retries > countAllowedRetries(cluster, candidate)) return undefined;
  const donor = chooseDonor(search);
  return donor && { ...candidate, donor, retries, finding: undefined };
}

/**
 * How often failed tasks are moved to the machine with the new AMI again. Failures count only while they continue, so
 * the tasks get one last attempt right before the AMI would be rejected.
 */
function countAllowedRetries({ now }: Cluster, { finding }: TrialCandidate): number {
  const isVerdictDue = finding?.kind === 'fails' && now - finding.since >= LIMITS.trialFails;
  return isVerdictDue ? MAX_RETRIES + 1 : MAX_RETRIES;
}

/**
 * Chooses the machine to drain so that its tasks start on the machine that tests a new AMI. Of the machines with the
 * old AMI that have no disks or local data, and that may be drained, it takes the one with the most tasks.
 */
function chooseDonor({ cluster, draft, members }: DonorSearch): TrialCandidate['donor'] {
  const tasksOn = (machine: Machine) => cluster.nodesOf(machine)[0]?.tasks ?? 0;
  const donor = members
    .filter((machine) => isOutdated(machine) && isInService(cluster, machine) && hasTasks(cluster, machine))
    .sort((a, b) => tasksOn(b) - tasksOn(a))
    .find(
      (machine) =>
        volumesAt(cluster.records, machine.logicalId).length === 0 &&
        draft.impact.findRefusal(machine.instance.id, 'drain')?.isOwn !== true,
    );
  return donor && { instanceId: donor.instance.id, until: cluster.now + LIMITS.trialDoubt };
}

/**
 * Drains an old machine (the donor), so that its tasks start on the machine that tests a new AMI.
 * @returns true once the old machine has no tasks left to give
 */
export function drainDonor(cluster: ClusterWithQuorum, draft: Draft, instanceId: string): boolean {
  const node = cluster.nodesOn(instanceId).find(({ state }) => state === 'ready');
  if (node === undefined) return true;
  if (!takesTasks(node) && !isPausedByUs(node)) return !node.drainedByUs || node.tasks === 0;
  const reason = `the tasks of ${instanceId} try the new AMI`;
  draft.actOnNode('drainNodes', { nodeId: node.id, via: cluster.swarm.via, reason });
  return false;
}
