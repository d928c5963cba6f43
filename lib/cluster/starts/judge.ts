/**
 * Decides whether a machine is to blame for tasks that don't start (Safety 39). A failed task proves nothing. It only
 * causes a trial, in which the machine starts a test container and checks the task's networks.
 * Why: docs/decisions/0047-a-trial-proves-a-half-dead-machine.md
 */

import { compareText } from '../../base/text/text-order.ts';
import type { ClusterWithQuorum } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import { LIMITS } from '../limits.ts';
import type { FailedStart, ServiceList, StartTrial } from '../seen/service-list.ts';
import { isStartFaultProven } from './faults.ts';
import type { WatchedMachine } from './records.ts';

/**
 * How many service names and VXLAN IDs are stored for each machine on which tasks fail to start. The numbers are small,
 * because all these machines and all failing services share one DynamoDB item.
 */
const MAX_STORED = { services: 3, vxlans: 32 } as const;

export interface StartSuspect {
  readonly instanceId: string;
  readonly before: WatchedMachine | undefined;
  readonly failures: readonly (FailedStart & { readonly service: string; readonly at: number })[];
}

/** Finds the machines with failed task starts, and those with a proven fault, to which Swarm may give no more tasks. */
export function findStartSuspects(cluster: ClusterWithQuorum, list: ServiceList, now: number): readonly StartSuspect[] {
  const recordedMachines = new Map(cluster.records.watch?.machines?.map((entry) => [entry.instanceId, entry]));
  const allFailures = list.services.flatMap(({ name: service, failedStarts = [] }) =>
    failedStarts.map((entry) => ({ ...entry, service, at: now - entry.age })),
  );
  const byMachine = Map.groupBy(allFailures, ({ nodeId }) => cluster.swarm.machines.get(nodeId));
  const suspects = cluster.instances
    .filter(isLive)
    .map(({ id }) => ({ instanceId: id, before: recordedMachines.get(id), failures: byMachine.get(id) ?? [] }));
  const proven = suspects.filter(({ before }) => isStartFaultProven(before));
  const others = suspects.filter(({ before, failures }) => !isStartFaultProven(before) && failures.length > 0);
  return [...proven, ...others].slice(0, LIMITS.command);
}

/**
 * True if the machine should start a test container: it has a proven fault, or a task has failed to start there since
 * the last test.
 */
export function needsStartTrial({ before, failures }: StartSuspect): boolean {
  return isStartFaultProven(before) || failures.some(({ at }) => at >= (before?.triedAt ?? 0));
}

/**
 * Decides whether a machine is to blame for its failed task starts.
 * @param trial the result of a test container there; `undefined` if the machine was not asked or didn't answer, which
 * neither begins nor ends a fault
 */
export function judgeStartSuspect(suspect: StartSuspect, trial: StartTrial | undefined, now: number): WatchedMachine {
  const { instanceId, before, failures } = suspect;
  const fault = isStartFaultProven(before) ? before : undefined;
  const names = new Set([...(fault?.services ?? []), ...failures.map(({ service }) => service)]);
  const services = [...names].slice(0, MAX_STORED.services).sort(compareText);
  const needed = new Set([...(fault?.vxlans ?? []), ...failures.flatMap((failure) => failure.vxlans)]);
  const vxlans = [...needed].filter((id) => trial?.leftovers.includes(id)).slice(0, MAX_STORED.vxlans);
  const withFinding = (finding: WatchedMachine['finding']): WatchedMachine => {
    const since = before?.finding === finding ? before.since : now;
    return { ...before, instanceId, services, vxlans, finding, since };
  };

  const runsElsewhere = failures.some((failure) => failure.runsElsewhere && failure.at > (before?.curedAt ?? 0));
  const unproven = withFinding(runsElsewhere ? 'elsewhere' : 'none');
  if (!needsStartTrial(suspect)) return unproven;
  if (trial === undefined) return fault ?? withFinding('unknown');

  const tried = { triedAt: now, runningTasks: trial.runningTasks };
  if (vxlans.length > 0) return { ...withFinding('vxlan'), ...tried };
  if (trial.container === 'failed') return { ...withFinding('container'), ...tried };
  if (trial.container === 'unknown') return fault ?? withFinding('unknown');
  if (fault !== undefined) return { ...withFinding('none'), ...tried, curedAt: now };
  return { ...unproven, ...tried };
}
