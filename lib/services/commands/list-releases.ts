import { compareText } from '../../base/text/text-order.ts';
import type { Timestamp } from '../../base/time.ts';
import {
  describeReleaseState,
  findHolderRelease,
  findReplacedRelease,
  MAX_RELEASES,
  numberReleases,
} from '../swarm/history.ts';
import { readStoredReleases } from '../swarm/manager.ts';
import type { VersionVerdict } from '../swarm/release-end.ts';
import type { ManagerSession } from '../swarm/session.ts';

/**
 * A release as `everswarm releases` shows it. Earlier versions of Everswarm recorded only when it began and how it
 * ended.
 */
export interface ListedRelease {
  readonly stack: string;
  readonly number: number;
  /** When the release began. */
  readonly at: Timestamp;
  readonly by: string | undefined;
  /** The commit whose build the release runs, and the first line of that commit's message. */
  readonly commit: string | undefined;
  readonly subject: string | undefined;
  readonly changes: readonly string[] | undefined;
  /** For a rollback: the release to which it returned. */
  readonly returnedTo: number | undefined;
  /** How the release's command has ended. */
  readonly state: ReturnType<typeof describeReleaseState>;
  /**
   * Whether the version of the app that this release deployed is known to have worked or failed. `undefined` for a
   * restart or a scaling, which deploys no new version.
   */
  readonly version: VersionVerdict | undefined;
  /**
   * Whether `rollback --to` can return to this release, because its service definitions are still stored. A restart or
   * a scaling stores none of its own.
   */
  readonly canReturn: boolean;
}

/**
 * Lists the last releases of a stack, or of all stacks. The newest release of each stack comes first.
 * @throws the errors of `ManagerSession.ask`
 */
export async function listReleases(session: ManagerSession, chosenStack?: string): Promise<readonly ListedRelease[]> {
  const { kept, isBusy } = await readStoredReleases(session, chosenStack);
  const stacks = [...Map.groupBy(kept, ({ stack }) => stack)].sort(([a], [b]) => compareText(a, b));
  const all: ListedRelease[] = [];
  for (const [stack, stackReleases] of stacks) {
    const history = numberReleases(stackReleases);
    const isLocked =
      chosenStack === undefined
        ? stackReleases[0]?.isOpen && (await readStoredReleases(session, stack)).isBusy
        : isBusy;
    for (const release of history.slice(0, MAX_RELEASES)) {
      const { number, beganAt: at, about } = release;
      all.push({
        stack,
        number,
        at,
        by: about?.by,
        commit: about?.commit,
        subject: about?.subject,
        changes: about?.changes,
        returnedTo: about?.from === undefined ? undefined : findReturnTarget(history, about.from),
        state: describeReleaseState(release, history, isLocked === true),
        version: about?.isByHand ? undefined : release.verdict,
        canReturn: !about?.isByHand && findHolderRelease(history, number) !== undefined,
      });
    }
  }
  return all;
}

/** Returns the number of the release to which a rollback went. @param from the release that stored those specs */
function findReturnTarget(history: ReturnType<typeof numberReleases>, from: number): number {
  const holder = history.find(({ number }) => number === from);
  return (holder && findReplacedRelease(history, holder)?.number) ?? from - 1;
}
