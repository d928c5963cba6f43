import type { Cluster } from '../../cluster/cluster.ts';
import type { Wait } from '../../cluster/input.ts';
import type { WaitReason } from '../../cluster/waits/wait-kinds.ts';
import { toStoredWait, waitKey } from '../../cluster/waits/waits.ts';
import type { Plan } from './action.ts';

export function createWait(cluster: Cluster, reason: WaitReason, subject: string): Wait {
  return { ...toStoredWait(reason, subject), since: cluster.waitingSince(reason, subject) };
}

/** The plan's waits, with those of the given waits added that the plan doesn't have yet. */
export function withWaits({ waiting }: Plan, waits: readonly Wait[]): readonly Wait[] {
  const existingKeys = new Set(waiting.map(waitKey));
  return [...waiting, ...waits.filter((wait) => !existingKeys.has(waitKey(wait)))];
}

/** Something that delays a drain. The wait stays in the plan when it `isOver`, so that its timer doesn't start again. */
export interface DrainDelay {
  readonly wait: Wait;
  readonly isOver: boolean;
}
