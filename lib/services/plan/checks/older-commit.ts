import type { DeployOptions } from '../../model/options.ts';
import type { OlderCommit } from '../../model/setting-facts.ts';
import type { ReleaseRecord } from '../../swarm/answers.ts';
import { findRunningDeployment, type NumberedRelease, numberReleases } from '../../swarm/history.ts';

/** Finds out whether the checkout is behind the commit that runs. Another branch is not behind. */
export async function findOlderCommit(
  kept: readonly ReleaseRecord[],
  { commit, countCommitsBehind }: Pick<DeployOptions, 'commit' | 'countCommitsBehind'>,
): Promise<OlderCommit | undefined> {
  const history = numberReleases(kept);
  // After a failed release, the previous commit is the usual way back, so only a release that has worked counts.
  const release = findRunningDeployment(history);
  const running = release?.about?.commit?.replace('+', '');
  if (commit === undefined || running === undefined || release === undefined) return undefined;
  if (release.verdict === 'failed' || commit.startsWith(running)) return undefined;
  const behind = await countCommitsBehind?.(running);
  // A checkout that nobody has updated doesn't know the running commit, so only the releases can tell its ancestors.
  const isBehind = behind === undefined ? isAmong(commit, listKnownAncestors(release, history)) : behind > 0;
  return isBehind ? { commit, running, release: release.number, behind } : undefined;
}

const isAmong = (commit: string | undefined, ids: readonly string[]) => ids.some((id) => commit?.startsWith(id));

/** A shallow clone knows only its commit's parents, so the ancestors of earlier releases continue the list. */
function listKnownAncestors(release: NumberedRelease, history: readonly NumberedRelease[]): readonly string[] {
  const ancestors = [...(release.about?.ancestors ?? [])];
  for (const { about } of history) if (isAmong(about?.commit, ancestors)) ancestors.push(...(about?.ancestors ?? []));
  return ancestors;
}
