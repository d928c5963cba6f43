import { shortList } from '../../base/text/few.ts';
import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { Health } from '../health/health.ts';
import type { HeldSymptom } from '../held-rules.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { until } from '../waits/wait-kinds.ts';
import type { WatchedMachine } from './records.ts';

export const TASKS_FAIL = 'tasks-fail' satisfies HeldSymptom;

/**
 * A machine on which tasks can't start. This is no kind of `Health`, because the machine still votes and runs tasks, so
 * it must not block the repairs that wait for healthy machines.
 */
export interface StartFault extends WatchedMachine {
  /** The machine's fixed IP address (logical ID), or else its instance ID. */
  readonly name: string;
  /** The fault in words for people. It never contains text from containers or machines. */
  readonly reason: string;
}

/**
 * True if the last test on this machine, with a container and the networks, has proved that tasks can't start there.
 */
export function isStartFaultProven(machine: WatchedMachine | undefined): boolean {
  return machine?.finding === 'container' || machine?.finding === 'vxlan' || machine?.finding === 'hang';
}

const FINDINGS = {
  container: 'Docker starts no container there',
  vxlan: 'a leftover VXLAN interface blocks their network',
  elsewhere: 'they run elsewhere, but the machine starts other containers',
  unknown: 'a test container there gave no result',
} as const;

function describeProblem(
  instanceId: string,
  services: readonly string[],
  finding: Exclude<WatchedMachine['finding'], 'none'>,
): string {
  const tasks = services.length === 0 ? 'tasks' : `tasks of ${shortList(services)}`;
  if (finding === 'hang') return `Docker hangs on ${instanceId}, so Swarm can't start, stop or replace ${tasks} there`;
  if (finding === 'slow') return `Docker does not answer in time on ${instanceId}, which may only be overloaded`;
  return `${tasks} can't start on ${instanceId}: ${FINDINGS[finding]}`;
}

/** Lists the machines on which tasks surely or possibly can't start, the oldest fault first. */
export function listStartFaults({ records, instancesById }: Cluster): readonly StartFault[] {
  const faults = (records.watch?.machines ?? []).flatMap((watched) => {
    const { instanceId, services, finding } = watched;
    const instance = instancesById.get(instanceId);
    if (finding === 'none' || instance === undefined || !isLive(instance)) return [];
    const problem = describeProblem(instanceId, services, finding);
    const look =
      finding === 'slow' ? `"everswarm top" for its load` : `"everswarm ps ${services[0]}" for Docker's error`;
    const advice = `the controller changes nothing; run ${look}`;
    const reason = isStartFaultProven(watched) ? problem : `${problem}; ${advice}`;
    return [{ ...watched, name: instance.logicalId ?? instanceId, reason }];
  });
  return faults.sort((a, b) => a.since - b.since);
}

export function hasProvenFault({ records }: Cluster, instanceId: string | undefined): boolean {
  return isStartFaultProven(records.watch?.machines?.find((watched) => watched.instanceId === instanceId));
}

/** True if a test has proved that Docker or containerd hangs on the machine. */
export function hasHangingEngine({ records }: Cluster, instanceId: string): boolean {
  return records.watch?.machines?.find((watched) => watched.instanceId === instanceId)?.finding === 'hang';
}

/** True while the controller drains the machine in order to restart, reboot or replace it. */
export function isDrainedForRemedy({ records }: Pick<Cluster, 'records'>, instanceId: string): boolean {
  return records.startRepairs?.get(instanceId)?.drainsSince !== undefined;
}

/**
 * Counts a machine as starting if the controller has just told it to restart or reboot, and otherwise returns
 * `undefined`. The machine may look healthy until it obeys, and nothing must rely on its vote meanwhile (Safety 2).
 */
export function judgeRestartingMachine({ records, now }: Cluster, { id }: InstanceSeen): Health | undefined {
  const { symptom, restartedAt = 0 } = records.suspicions.get(id) ?? {};
  if (symptom !== TASKS_FAIL || now - restartedAt >= LIMITS.engine) return undefined;
  return { kind: 'starting', awaits: until('restartFinished') };
}
