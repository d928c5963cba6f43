import type { Cluster } from '../cluster.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { until } from '../waits/wait-kinds.ts';
import {
  findAnswer,
  HEALTHY,
  type Health,
  judgeMachineBoot,
  judgeMachineSoftware,
  judgePendingMachine,
  judgeUnresponsiveEngine,
  judgeVolumeMount,
} from './health.ts';
import { unansweredHealth } from './silence.ts';

/**
 * Judges a machine outside the Swarm. No manager knows it, so only EC2 and its own answer count, with or without a
 * quorum. The controller leaves a silent machine alone, because silence doesn't prove a fault (Safety 7).
 */
export function judgeVanillaHealth(cluster: Cluster, instance: InstanceSeen): Health {
  if (instance.state === 'pending') return judgePendingMachine(cluster, instance);
  const outcome = findAnswer(cluster, instance);
  if (outcome === undefined) return hasWorked(cluster, instance) ? HEALTHY : { kind: 'notAsked' };
  if (outcome.kind === 'silent') {
    if (cluster.now - instance.launchedAt < LIMITS.boot) return { kind: 'starting', awaits: until('agentAnswered') };
    return unansweredHealth(instance, outcome);
  }
  const { probe } = outcome;
  const startupProblem = judgeMachineBoot(probe, instance.id) ?? judgeVolumeMount(probe, instance);
  if (startupProblem !== undefined) return startupProblem;
  if (probe.engine.state !== 'up') return judgeUnresponsiveEngine(probe, instance.id);
  return judgeMachineSoftware(probe, instance.id) ?? HEALTHY;
}

/** True if the machine has been healthy and hasn't looked broken since, so that the controller may skip probing it. */
export function hasWorked({ newestLaunches, records }: Cluster, { id }: InstanceSeen): boolean {
  if (records.suspicions.has(id) || records.operations.has(id)) return false;
  const launch = newestLaunches.get(id);
  return launch === undefined || launch.confirmedAt !== undefined;
}
