/**
 * Answers questions about the history of a stack's releases, such as to which version a rollback returns.
 * A release is one command that has begun to change a stack. Before its first change, it stores in a Docker config the
 * service specs that it deploys, and those that ran before (`plan/record`). That command or a later one records whether
 * the deployed version works (the verdict).
 * The release that replaces a version is called that version's "holder", because it stores the specs to which a
 * rollback can return.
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
  const lateVerdicts = [found, ...kept.flatMap(({ about }) => about ?? [])];
  const history = oldestFirst
    .map((candidate): NumberedRelease => {
      number = candidate.about?.number ?? number + 1;
      const numbered = { ...candidate, number, isCutShort: !hasResult(candidate) };
      if (lateVerdicts.some(({ settles }) => settles === number)) return { ...numbered, verdict: 'served' };
      if (lateVerdicts.some(({ blames }) => blames === number)) return { ...numbered, verdict: 'failed' };
      return { ...numbered, verdict: candidate.verdict ?? verdictImpliedBy(candidate.end) };
    })
    .toReversed();
  const proven = history.map((candidate) => findReleaseProvenBy(history, candidate));
  return history.map((candidate) =>
    proven.includes(candidate.number) ? { ...candidate, verdict: 'served' } : candidate,
  );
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
 * Whether a release is an automatic rollback of a failed `deploy` that has returned to a version which was not known
 * to work. The record of such a release doesn't show what runs: it lists other service specs as deployed than those
 * that the rollback has written.
 */
export function isBlindReturn(history: readonly NumberedRelease[], { about }: NumberedRelease): boolean {
  if (about?.command?.startsWith('rollback')) return false;
  return history.find(({ number }) => number === about?.from)?.about?.hasSpecs === false;
}

/**
 * Finds the release that stands for the app's current version. That is the newest release that has changed a service's
 * spec, or that changed nothing but has seen the services work. A `restart` or a `scale` never counts.
 */
export function findStandingRelease(history: readonly NumberedRelease[]): NumberedRelease | undefined {
  return history.find(({ about, verdict }) => !about?.isByHand && (verdict === 'served' || !about?.isSame));
}

/**
 * Finds the deployment whose files the stack runs with. A `restart` or a `scale` reads no files, a rollback returns to
 * those of an earlier deployment, and a deployment that has not succeeded is often the very mistake.
 */
export function findRunningDeployment(history: readonly NumberedRelease[]): NumberedRelease | undefined {
  const releases = history.filter(({ about }) => !about?.isByHand);
  const counts = ({ about, verdict, end }: NumberedRelease): boolean =>
    about?.from !== undefined || verdict === 'served' || (end === 'unjudged' && verdict !== 'failed');
  const release = releases.find(counts) ?? releases[0];
  const from = release?.about?.from;
  if (release === undefined || from === undefined) return release;
  return findRunningDeployment(history.filter(({ number }) => number < Math.min(from, release.number)));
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
 * `deploy` doesn't count.
 */
export function isUnfinishedRollback({ about, isCutShort }: NumberedRelease): boolean {
  return isCutShort && about?.command?.startsWith('rollback') === true;
}

/** The deployments of Compose files that came after a release, the newest first. */
export function listDeploymentsAfter(history: readonly NumberedRelease[], { number }: NumberedRelease) {
  return history.filter(
    (candidate) => candidate.number > number && candidate.about?.from === undefined && !candidate.about?.isByHand,
  );
}

/**
 * Decides what a release means in the search through the history for the version to which `rollback` returns.
 * - `holder`: the release stores the service specs that ran before it, so those specs are a candidate.
 * - `return`: the release is itself a rollback, so the search jumps to the version to which it has returned.
 * - `ignored`: the release is an unfinished rollback, so the search skips it.
 * Once a deployment follows an unfinished rollback, that rollback counts as `return` if the version to which it
 * returned has worked, and otherwise as `holder`.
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
 * Lists the releases that store the service specs to which a person can roll back. The first entry is for `rollback`,
 * the second for `rollback --earlier`, and so on. Running `rollback` twice returns to the same version both times.
 * Versions that have failed are left out. A version that is not known to work or to fail is listed only if no older
 * version has worked.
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
  const oldestServed = holders.findLastIndex((candidate) => judgeReplacedVersion(history, candidate) === 'served');
  return holders.filter(
    (candidate, index) => judgeReplacedVersion(history, candidate) === (index > oldestServed ? 'unknown' : 'served'),
  );
}

/** Finds the release that replaced the specs of the release with this number; `undefined` if none has. */
export function findSuccessorRelease(history: readonly NumberedRelease[], number: number): NumberedRelease | undefined {
  return history.findLast((candidate) => candidate.number > number && !candidate.about?.isSame);
}

/**
 * Finds the later release that has replaced release `number`, and so stores that release's service specs for a
 * rollback. Returns `undefined` if the version of release `number` has failed, or has not been replaced yet.
 */
export function findHolderRelease(history: readonly NumberedRelease[], number: number): NumberedRelease | undefined {
  const { end, verdict = 'served' } = history.find((candidate) => candidate.number === number) ?? {};
  const successor = findSuccessorRelease(history, number);
  // Whether release `number + 1` is still in the history. If it has been removed, it may have changed the services, so
  // the specs that a later release stores may not be those of release `number`.
  const hasNextRelease = history.some((candidate) => candidate.number === number + 1);
  if (!hasNextRelease || successor === undefined || verdict === 'failed') return undefined;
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
    (candidate) => candidate.about?.from === needed[0]?.number && classifyRelease(history, candidate) === 'return',
  );
  // The newest release that is no `restart` or `scale` stays in the history, because its result says whether the
  // running version is worth returning to.
  const deployed = history.find(({ about }) => !about?.isByHand);
  const describingReleases = [
    findStandingRelease(history),
    ...needed.map((holder) => findReplacedRelease(history, holder)),
  ];
  // Sometimes only a later release has recorded that a version works. If a rollback can return to that version, the
  // later release must stay in the history, because the version would otherwise no longer count as working.
  const confirmingReleases = needed
    .filter(({ about }) => about?.hasSpecs === false)
    .map(({ about }) =>
      history.find((candidate) =>
        [candidate.about?.settles, findReleaseProvenBy(history, candidate)].includes(about?.replaces),
      ),
    );
  const staying = [...needed, ...describingReleases, ...confirmingReleases, rollback, deployed];
  return history.slice(MAX_RELEASES - 1).filter((candidate) => !staying.includes(candidate));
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
  incomplete: 'incomplete',
  interrupted: 'interrupted',
} as const;
