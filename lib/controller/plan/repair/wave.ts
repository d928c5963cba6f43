import type { Cluster } from '../../../cluster/cluster.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Refusal } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';

/** Many machines that fail at once suggest a common cause, which passes, rather than many broken machines. */
export function isWave(failing: number, all: number): boolean {
  return failing > 1 && failing > all * LIMITS.waveShare;
}

/**
 * In a wave the controller waits first. Then it repairs one machine at a time, each after the previous one has joined.
 * @param since when this machine began to fail
 */
export function waveRefusal(cluster: Cluster, draft: Draft, since: number): Refusal | undefined {
  if (cluster.now - since < LIMITS.wave) return { rule: 'wave', reason: 'too many machines fail at once' };
  if (draft.terminates || isOneComing(cluster)) return { rule: 'wave', reason: 'another worker is being replaced' };
  return undefined;
}

const OPEN: ReadonlySet<string> = new Set(['starting', 'blank']);

/** The limit uses EC2's launch time, so that a machine that never finishes its boot can't block other replacements. */
function isOneComing(cluster: Cluster): boolean {
  return cluster.machines
    .filter(({ group, isUsable }) => isUsable && group.spec.flavor === 'swarm-worker')
    .filter(({ instance }) => cluster.now - instance.launchedAt < LIMITS.wave)
    .some(({ instance }) => OPEN.has(cluster.workerHealth(instance).kind));
}
