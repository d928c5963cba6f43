import type { Cluster } from '../../../cluster/cluster.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Refusal } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';

/**
 * True if so many machines fail at once that a shared, temporary cause, such as a network failure, is more likely than
 * that many broken machines.
 */
export function isWave(failing: number, total: number): boolean {
  return failing > 1 && failing > total * LIMITS.waveShare;
}

/**
 * Says why a repair must wait while many machines fail at once (a wave). The controller waits first, and then repairs
 * one machine at a time, each after the previous one has joined.
 * @param since when this machine began to fail
 */
export function waveRefusal(cluster: Cluster, draft: Draft, since: number): Refusal | undefined {
  if (cluster.now - since < LIMITS.wave) return { rule: 'wave', reason: 'too many machines fail at once' };
  if (draft.terminates || isWorkerJoining(cluster)) return { rule: 'wave', reason: 'another worker is being replaced' };
  return undefined;
}

const JOINING_STATES: ReadonlySet<string> = new Set(['starting', 'blank']);

/**
 * True if a recently launched worker hasn't joined the Swarm yet. Workers that were launched longer ago are ignored, so
 * that a boot that never ends can't block the replacement of other workers.
 */
function isWorkerJoining(cluster: Cluster): boolean {
  return cluster.machines
    .filter(({ group, isUsable }) => isUsable && group.spec.flavor === 'swarm-worker')
    .filter(({ instance }) => cluster.now - instance.launchedAt < LIMITS.wave)
    .some(({ instance }) => JOINING_STATES.has(cluster.workerHealth(instance).kind));
}
