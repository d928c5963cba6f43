/** The two facts about a release: how its command has ended, and what is known of its version (decision 55). */
import * as z from 'zod';

/**
 * - `unfinished`: it has not ended. It is under way, or it was killed.
 * - `unjudged`: it did not wait.
 * - `good`: it has seen the stack run.
 */
const END = z.enum(['unfinished', 'unjudged', 'good', 'failed', 'timeout', 'interrupted']);
export type CommandEnd = z.output<typeof END>;

/** Only what tasks and addresses have done changes it from `unknown`. */
const VERDICT = z.enum(['served', 'failed', 'unknown']);
export type VersionVerdict = z.output<typeof VERDICT>;

export interface ReleaseEnd {
  readonly end: CommandEnd;
  /** What its own command has seen. @default `impliedBy(end)` */
  readonly verdict?: VersionVerdict | undefined;
}

/** What an end without a verdict means, also in the records of earlier versions of Everswarm. */
export function impliedBy(end: CommandEnd): VersionVerdict {
  if (end === 'good') return 'served';
  return end === 'failed' ? 'failed' : 'unknown';
}

/** Whether the command has done its work, or has seen that it can't succeed. */
export function hasResult({ end, verdict = impliedBy(end) }: ReleaseEnd): boolean {
  return end === 'failed' ? verdict === 'failed' : end === 'good' || end === 'unjudged';
}

/** E.g. `good` or `timeout:failed`. The managers of released versions can write only this one label at the end. */
export function endLabel({ end, verdict = impliedBy(end) }: ReleaseEnd): string {
  return verdict === impliedBy(end) ? end : `${end}:${verdict}`;
}

export function endIn(label: string): ReleaseEnd {
  const [end, verdict] = label.split(':');
  return { end: END.catch('unfinished').parse(end), verdict: VERDICT.safeParse(verdict).data };
}
