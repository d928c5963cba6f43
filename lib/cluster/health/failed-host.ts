/**
 * Judges an only manager whose host has failed. No quorum can confirm that this manager is dead, so EC2's system status
 * check does. This is an exception to Safety 2.
 * Why: docs/decisions/0112-an-only-manager-on-a-failed-host-is-replaced.md
 */

import type { Timestamp } from '../../base/time.ts';
import { type Cluster, hasQuorum } from '../cluster.ts';
import type { HeldRule } from '../held-rules.ts';
import { LIMITS } from '../limits.ts';
import type { Machine } from '../machine.ts';
import { findAnswer } from './health.ts';

/** The symptom under which the controller records when it first saw the failure, and the rule of its hold. */
export const HOST_FAILED = 'host-failed' satisfies HeldRule;

export interface ManagerOnFailedHost {
  readonly machine: Machine;
  /** False until the controller has recorded when it first saw the failure. */
  readonly isRecorded: boolean;
  /** True if the health probe has ended with an error, which doesn't show that the machine is silent (Safety 7). */
  readonly hasProbeFailed: boolean;
  /** When the controller may replace the machine. Until then, EC2 may move the instance to another host. */
  readonly replaceAt: Timestamp;
}

/** Finds the cluster's only manager if it doesn't answer, and its system status check fails. */
export function findOnlyManagerOnFailedHost(cluster: Cluster): ManagerOnFailedHost | undefined {
  const [manager, ...others] = cluster.allManagers;
  const machine = manager?.machine;
  if (machine?.instance.state !== 'running' || others.length > 0 || hasQuorum(cluster)) return undefined;
  const { instance } = machine;
  const { hostFailedSince } = cluster.observation.statusChecks?.get(instance.id) ?? {};
  const answer = findAnswer(cluster, instance);
  if (hostFailedSince === undefined || answer?.kind !== 'silent') return undefined;

  const suspicion = cluster.records.suspicions.get(instance.id);
  const isRecorded = suspicion?.symptom === HOST_FAILED;
  const firstSeenAt = isRecorded ? suspicion.since : cluster.now;
  const failedAt = hostFailedSince === 0 ? firstSeenAt : hostFailedSince;
  // However old the failure is, one missing answer is not enough (Safety 8).
  const replaceAt = Math.max(failedAt + LIMITS.hostRecovery, firstSeenAt + LIMITS.suspicion);
  return { machine, isRecorded, replaceAt, hasProbeFailed: answer.why === 'failed' || answer.why === 'garbled' };
}

/** True if the machine answers, or EC2 no longer reports its host. Status checks that can't be read show neither. */
export function isHostFailureOver(cluster: Cluster, instanceId: string): boolean {
  const { statusChecks } = cluster.observation;
  if (cluster.answerOf(instanceId)?.kind === 'answered') return true;
  return statusChecks !== undefined && statusChecks.get(instanceId)?.hostFailedSince === undefined;
}
