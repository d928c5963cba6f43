import { counted } from '../../../base/text/words.ts';
import type { DeployOptions } from '../../model/options.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import { findStandingRelease, numberReleases } from '../../swarm/history.ts';

/** Warns if the checkout is behind the commit that runs, as after a forgotten `git pull`, or when CI runs overtake. */
export async function warnOfOlderCommit(
  { kept }: Pick<StackNow, 'kept'>,
  { commit, countCommitsBehind }: Pick<DeployOptions, 'commit' | 'countCommitsBehind'>,
): Promise<readonly string[]> {
  const release = findStandingRelease(numberReleases(kept));
  const running = release?.about?.commit?.replace('+', '');
  // After a failed release, the previous commit is the usual way back.
  if (commit === undefined || running === undefined || release?.verdict === 'failed') return [];
  const behind = commit.startsWith(running) ? 0 : await countCommitsBehind?.(running);
  if (!behind) return [];
  const found = `your commit ${commit} is ${counted(behind, 'commit')} behind ${running}`;
  const remedy = "If you don't mean to deploy older code, update your checkout first";
  return [`${found}, which release ${release?.number} deployed. ${remedy}`];
}
