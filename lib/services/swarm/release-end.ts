/**
 * What is recorded at the end of a release: how its command has ended, and whether the deployed version of the app
 * works. These are two separate facts (decision 41).
 */
import * as z from 'zod';

/**
 * How the command of a release has ended. Three values need an explanation:
 * - `unfinished`: the command has recorded no end, because it is under way or was killed.
 * - `unjudged`: the command did not wait for the stack to run.
 * - `good`: the command has seen the stack run.
 */
const END = z.enum(['unfinished', 'unjudged', 'good', 'failed', 'timeout', 'interrupted']);
export type CommandEnd = z.output<typeof END>;

/**
 * Whether the version of the app that a release has deployed works (`served`). It is `unknown` until the version's
 * tasks and URLs show otherwise.
 */
const VERDICT = z.enum(['served', 'failed', 'unknown']);
export type VersionVerdict = z.output<typeof VERDICT>;

/** The third part of the label of a release's end, which earlier versions of Everswarm ignore. */
const UNSTARTED = 'unstarted';
const INCOMPLETE = 'incomplete';

export interface ReleaseEnd {
  readonly end: CommandEnd;
  /**
   * Whether the command that made the release has seen the deployed services work or fail.
   * @default what `end` implies, such as `served` for `good`
   */
  readonly verdict?: VersionVerdict | undefined;
  /** Set if the release has taken snapshots, and has then started nothing that could change the data. */
  readonly hasStartedNothing?: true | undefined;
  /**
   * Set for a rollback that had to leave some services as they were. Its `end` is `timeout`, because earlier versions of
   * Everswarm must still read the record.
   */
  readonly isIncomplete?: true;
}

/**
 * Derives from the way in which a release's command ended whether the deployed version works. Releases of earlier
 * versions of Everswarm record only that end.
 */
export function verdictImpliedBy(end: CommandEnd): VersionVerdict {
  if (end === 'good') return 'served';
  return end === 'failed' ? 'failed' : 'unknown';
}

/**
 * Whether a release's command has reached a final result: it has succeeded, has made its changes without waiting for
 * the services, or has seen the deployed version fail. After a timeout or Ctrl-C, for example, it has no result.
 */
export function hasResult({ end, verdict = verdictImpliedBy(end) }: ReleaseEnd): boolean {
  return end === 'failed' ? verdict === 'failed' : end === 'good' || end === 'unjudged';
}

/**
 * Formats how a release's command ended and whether its version works as one label, such as `good` or `timeout:failed`,
 * because the managers of earlier versions of Everswarm can write only this one label at the end.
 */
export function formatEndLabel({
  end,
  verdict = verdictImpliedBy(end),
  hasStartedNothing,
  isIncomplete,
}: ReleaseEnd): string {
  if (hasStartedNothing) return `${end}:${verdict}:${UNSTARTED}`;
  if (isIncomplete) return `${end}:${verdict}:${INCOMPLETE}`;
  return verdict === verdictImpliedBy(end) ? end : `${end}:${verdict}`;
}

export function parseEndLabel(label: string): ReleaseEnd {
  const [end, verdict, progress] = label.split(':');
  return {
    end: END.catch('unfinished').parse(end),
    verdict: VERDICT.safeParse(verdict).data,
    ...(progress === UNSTARTED && { hasStartedNothing: true }),
    ...(progress === INCOMPLETE && { isIncomplete: true }),
  };
}
