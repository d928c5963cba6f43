/**
 * Answers questions about the history of a stack's releases, such as to which version a rollback returns.
 * A release is one command that has begun to change a stack. Before its first change, it stores in a Docker config the
 * service specs that it deploys, and those that ran before (`plan/record`). That command or a later one records whether
 * the deployed version works (the verdict).
 * The release that replaces a version is called that version's "holder", because it stores the specs to which a
 * rollback can return, also in earlier versions of Everswarm.
 */
import type { ReleaseMetadata } from './about.ts';
import type { ReleaseRecord } from './answers.ts';
import { hasResult, type VersionVerdict, verdictImpliedBy } from './release-end.ts';

export interface NumberedRelease extends ReleaseRecord {
  readonly number: number;
  /** Whether the release's version has served or failed, including what later commands have seen. */
  readonly verdict: VersionVerdict;
  /** True if the release's command ended without a result. Running the same command again finishes the release. */
  readonly isCutShort: boolean;
}

/** The numbers of earlier releases that a later command has found to work (`settles`) or to fail (`blames`). */
export type LateVerdicts = Pick<ReleaseMetadata, 'settles' | 'blames'>;

/** The number of releases that are stored for each stack. */
export const MAX_RELEASES = 10;

/**
 * Numbers the releases of one stack, including those of earlier versions of Everswarm. The newest comes first.
 * @param found which of these releases this command has found to work or to fail, as far as that is not stored yet
 */
export function numberReleases(kept: readonly ReleaseRecord[], found: LateVerdicts = {}): readonly NumberedRelease[] {
  const oldestFirst = kept.toReversed();
  const first = oldestFirst.findIndex(({ about }) => about !== undefined);
  let number = (oldestFirst[first]?.about?.number ?? 1) - first - 1;
  const late = [found, ...kept.flatMap(({ about }) => about ?? [])];
  const history = oldestFirst
    .map((one): NumberedRelease => {
      number = one.about?.number ?? number + 1;
      const numbered = { ...one, number, isCutShort: !hasResult(one) };
      if (late.some(({ settles }) => settles === number)) return { ...numbered, verdict: 'served' };
      if (late.some(({ blames }) => blames === number)) return { ...numbered, verdict: 'failed' };
      return { ...numbered, verdict: one.verdict ?? verdictImpliedBy(one.end) };
    })
    .toReversed();
  const proven = history.map((one) => findReleaseProvenBy(history, one));
  return history.map((one) => (proven.includes(one.number) ? { ...one, verdict: 'served' } : one));
}

/** Returns the release that a successful rollback returned to, whose version is then known to work. */
function findReleaseProvenBy(
  history: readonly NumberedRelease[],
  { about, verdict }: NumberedRelease,
): number | undefined {
  if (verdict !== 'served' || !about?.command?.startsWith('rollback')) return undefined;
  return history.find(({ number }) => number === about.from)?.about?.replaces;
}

/**
 * Whether a release is an automatic rollback of `deploy --rollback` that has returned to a version which was not known
 * to work. The services that run after it differ from the specs that its record lists as deployed.
 */
export function isBlindReturn(history: readonly NumberedRelease[], { about }: NumberedRelease): boolean {
  if (about?.command?.startsWith('rollback')) return false;
  return history.find(({ number }) => number === about?.from)?.about?.hasSpecs === false;
}

/**
 * Finds the newest release that has deployed a version of the app, or has seen the running version work. A `restart`, a
 * `scale`, and a release that changed nothing and didn't succeed are skipped.
 */
export function findStandingRelease(history: readonly NumberedRelease[]): NumberedRelease | undefined {
  return history.find(({ about, verdict }) => !about?.isByHand && (verdict === 'served' || !about?.isSame));
}

/**
 * Finds the release whose services a later release (`holder`) has replaced; `undefined` if the history no longer has
 * that release.
 */
export function findReplacedRelease(
  history: readonly NumberedRelease[],
  holder: NumberedRelease,
): NumberedRelease | undefined {
  const older = history.filter(({ number }) => number < holder.number);
  const { replaces } = holder.about ?? {};
  if (replaces !== undefined) return older.find(({ number }) => number === replaces);
  return findStandingRelease(older.filter(({ number }, index) => number === holder.number - 1 - index));
}

/**
 * Says whether the version that a release has replaced had worked or failed; `undefined` if the release stores no
 * complete version.
 */
export function judgeReplacedVersion(
  history: readonly NumberedRelease[],
  { about }: NumberedRelease,
): VersionVerdict | undefined {
  if (about?.hasSpecs !== false) return 'served';
  return history.find(({ number }) => number === about.replaces)?.verdict;
}

/**
 * Whether a release is an `everswarm rollback` that ended without a result, as after Ctrl-C. The automatic rollback of
 * `deploy --rollback` doesn't count.
 */
export function isUnfinishedRollback({ about, isCutShort }: NumberedRelease): boolean {
  return isCutShort && about?.command?.startsWith('rollback') === true;
}

/** The deployments of Compose files that came after a release, the newest first. */
export function listDeploymentsAfter(history: readonly NumberedRelease[], { number }: NumberedRelease) {
  return history.filter((one) => one.number > number && one.about?.from === undefined && !one.about?.isByHand);
}

/**
 * Decides how a release counts in the search for the version to which a rollback returns.
 * - `holder`: it stores the specs of the version that it has replaced.
 * - `return`: it is a rollback, so the search continues at its target.
 * - `ignored`: it is an unfinished rollback, whose target no other command takes over. After the next deployment, it
 * counts as the holder of the version that it interrupted, unless its own target has worked.
 */
function classifyRelease(
  history: readonly NumberedRelease[],
  release: NumberedRelease,
): 'holder' | 'return' | 'ignored' {
  if (release.about?.from === undefined) return 'holder';
  if (!isUnfinishedRollback(release)) return 'return';
  if (listDeploymentsAfter(history, release).length === 0) return 'ignored';
  return release.verdict === 'served' ? 'return' : 'holder';
}

/**
 * Lists the releases that store the versions to which a person can roll back: first the one for `rollback`, then the
 * one for `rollback --earlier`, and so on. After a rollback, a second rollback has the same target and goes no further.
 * A version that no command has seen work or fail counts only if no older version has worked.
 */
export function listRollbackHolders(history: readonly NumberedRelease[]): readonly NumberedRelease[] {
  const holders: NumberedRelease[] = [];
  let target = Number.POSITIVE_INFINITY;
  for (const release of history) {
    if (release.number > target) continue;
    const role = release.number === target ? 'holder' : classifyRelease(history, release);
    if (role === 'return') target = release.about?.from ?? target;
    if (role === 'holder') holders.push(release);
  }
  const oldestServed = holders.findLastIndex((one) => judgeReplacedVersion(history, one) === 'served');
  return holders.filter(
    (one, index) => judgeReplacedVersion(history, one) === (index > oldestServed ? 'unknown' : 'served'),
  );
}

/** Finds the release that replaced the specs of the release with this number; `undefined` if none has. */
export function findSuccessorRelease(history: readonly NumberedRelease[], number: number): NumberedRelease | undefined {
  return history.findLast((one) => one.number > number && !one.about?.isSame);
}

/**
 * Finds the release whose config stores the specs of the release with this number. Returns `undefined` if the numbered
 * release has failed, or still runs.
 */
export function findHolderRelease(history: readonly NumberedRelease[], number: number): NumberedRelease | undefined {
  const { end, verdict = 'served' } = history.find((one) => one.number === number) ?? {};
  const successor = findSuccessorRelease(history, number);
  // Whether the history still has the very next release. Without it, nothing proves that the specs which a later
  // release stores are those of the numbered release.
  const isKnown = history.some((one) => one.number === number + 1);
  if (!isKnown || successor === undefined || verdict === 'failed') return undefined;
  if (successor.about?.replaces === number) return successor;
  const wasWritten = verdict === 'served' || end === 'unjudged';
  return wasWritten && judgeReplacedVersion(history, successor) === 'served' ? successor : undefined;
}

/**
 * Lists the old releases that the next release removes. Those that a rollback needs stay, however many releases fail.
 */
export function listExpiredReleases(history: readonly NumberedRelease[]): readonly NumberedRelease[] {
  const needed = listRollbackHolders(history).slice(0, 2);
  // The newest rollback stays in the history, because it decides to which version the next rollback returns.
  const rollback = history.find(
    (one) => one.about?.from === needed[0]?.number && classifyRelease(history, one) === 'return',
  );
  // The newest release that is no `restart` or `scale` stays in the history, because its result says whether the
  // running version is worth returning to.
  const deployed = history.find(({ about }) => !about?.isByHand);
  const describingReleases = [
    findStandingRelease(history),
    ...needed.map((holder) => findReplacedRelease(history, holder)),
  ];
  // The releases that have recorded afterwards that the target of a rollback has worked. They stay in the history,
  // because that version would otherwise no longer count as working.
  const witnesses = needed
    .filter(({ about }) => about?.hasSpecs === false)
    .map(({ about }) =>
      history.find((one) => [one.about?.settles, findReleaseProvenBy(history, one)].includes(about?.replaces)),
    );
  const staying = [...needed, ...describingReleases, ...witnesses, rollback, deployed];
  return history.slice(MAX_RELEASES - 1).filter((one) => !staying.includes(one));
}

/** Describes for users how the command of a release has ended. @param isBusy whether the stack is locked */
export function describeReleaseState(release: NumberedRelease, history: readonly NumberedRelease[], isBusy: boolean) {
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
