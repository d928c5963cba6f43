/**
 * A release is a command that has begun to change a stack. Before its first write, its config records what it asks for
 * and what ran before (`plan/record`). It is open, good or bad. Its command gives the verdict, or else the next one does.
 * The release that replaces a good one is its holder: it marks a way back, also for earlier versions of Everswarm.
 */
import type { ReleaseRecord } from './answers.ts';

export interface NumberedRelease extends ReleaseRecord {
  readonly number: number;
}

/** So many releases of a stack stay. */
export const MOST_RELEASES = 10;

/** Numbers the configs of one stack, also those that an earlier version of Everswarm wrote. The newest comes first. */
export function historyOf(kept: readonly ReleaseRecord[]): readonly NumberedRelease[] {
  const oldestFirst = kept.toReversed();
  const first = oldestFirst.findIndex(({ about }) => about !== undefined);
  let number = (oldestFirst[first]?.about?.number ?? 1) - first - 1;
  return oldestFirst
    .map((one) => {
      number = one.about?.number ?? number + 1;
      const isSettled = kept.some(({ about }) => about?.settles === number);
      return { ...one, number, ...(isSettled && ({ end: 'good', isOpen: false } as const)) };
    })
    .toReversed();
}

/** The release that has last decided what runs. One that changed nothing and failed says nothing about that. */
export function standingIn(history: readonly NumberedRelease[]): NumberedRelease | undefined {
  return history.find(({ about, end }) => !about?.isByHand && (end === 'good' || !about?.isSame));
}

/** The release that a holder has replaced; `undefined` if the history no longer has it. */
export function replacedBy(history: readonly NumberedRelease[], holder: NumberedRelease): NumberedRelease | undefined {
  const older = history.filter(({ number }) => number < holder.number);
  const { replaces } = holder.about ?? {};
  if (replaces !== undefined) return older.find(({ number }) => number === replaces);
  return standingIn(older.filter(({ number }, index) => number === holder.number - 1 - index));
}

const hasSpecs = ({ about }: NumberedRelease): boolean => about?.hasSpecs !== false;

/**
 * The releases whose configs have the specs for `rollback`, for `--earlier`, and so on. A rollback leads to its own target,
 * so a second one goes no further.
 */
export function waysBack(history: readonly NumberedRelease[]): readonly NumberedRelease[] {
  const ways: NumberedRelease[] = [];
  let target = Number.POSITIVE_INFINITY;
  for (const release of history) {
    if (release.number > target) continue;
    const { from } = release.about ?? {};
    if (from !== undefined && release.number !== target) target = from;
    else if (hasSpecs(release)) ways.push(release);
  }
  return ways;
}

/** The release that replaced the specs of this one; `undefined` if none has. */
export function successorOf(history: readonly NumberedRelease[], number: number): NumberedRelease | undefined {
  return history.findLast((one) => one.number > number && !one.about?.isSame);
}

/** The release whose config has the specs of this one; `undefined` if it was not good, or still runs. */
export function holderOf(history: readonly NumberedRelease[], number: number): NumberedRelease | undefined {
  const { end = 'good' } = history.find((one) => one.number === number) ?? {};
  const successor = successorOf(history, number);
  // Without the release that followed it, nothing says that later specs are its own.
  const isKnown = history.some((one) => one.number === number + 1);
  return isKnown && (end === 'good' || end === 'unjudged') && successor && hasSpecs(successor) ? successor : undefined;
}

/** What the next release removes. However many releases fail, the ways back stay. */
export function expired(history: readonly NumberedRelease[]): readonly NumberedRelease[] {
  const needed = waysBack(history).slice(0, 2);
  // The newest rollback says which way back comes first.
  const rollback = history.find(({ about }) => about?.from === needed[0]?.number);
  // Its end says whether what runs is worth keeping.
  const deployed = history.find(({ about }) => !about?.isByHand);
  const asking = [standingIn(history), ...needed.map((holder) => replacedBy(history, holder))];
  return history.slice(MOST_RELEASES - 1).filter((one) => ![...needed, ...asking, rollback, deployed].includes(one));
}

/** How a release has ended, for people. @param isBusy whether its stack is locked */
export function stateOf(release: NumberedRelease, history: readonly NumberedRelease[], isBusy: boolean) {
  const { end, isOpen } = release;
  if (!isOpen) return END_IN_WORDS[end];
  return isBusy && release === history[0] ? 'under way' : 'abandoned';
}

const END_IN_WORDS = {
  good: 'succeeded',
  unjudged: 'not awaited',
  unfinished: 'failed',
  failed: 'failed',
  timeout: 'timed out',
  interrupted: 'interrupted',
} as const;
