import { DeploymentError } from '../../../../aws/deployment-error.ts';
import type { ClusterStatus } from '../../../../aws/store/store.ts';
import { isVolumeSubject } from '../../../../cluster/disks/disks.ts';
import { slotOfLogicalId } from '../../../../cluster/groups/groups.ts';
import { machineCount } from '../../../../spec/groups/groups.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import { isAfterCommit, whyNotWhole } from './why-not-whole.ts';

const FIRST_PAUSE = 1_000;
const LONGEST_PAUSE = 5_000;
/**
 * How long EC2 may refuse launches for a reason that only a person can change. New roles and their policies need some
 * seconds to take effect, and look like this until then.
 */
const REFUSED = 60_000;

/**
 * Waits until a pass has found the cluster whole with this version of the spec. Reads only the table, because the
 * reconciler observes the machines. Ends early if EC2 refuses launches for a reason that doesn't pass by itself.
 * @throws DeploymentError `LaunchRefused`, or `NotWhole` when the time is up; both with the reasons
 */
export async function awaitWhole(committed: CommittedSpec, tools: DeploymentTools, limit: TimeLimit): Promise<void> {
  const { store, clock, cluster } = tools;
  let pause = FIRST_PAUSE;
  for (;;) {
    limit.signal.throwIfAborted();
    const status = await store.status();
    if (isAfterCommit(status, committed)) {
      if (status.whole || waitsOnlyForVolumes(status, committed)) return;
      if (clock.now() - committed.committedAt >= REFUSED) await endIfRefused(status, committed, tools);
    }
    if (clock.monotonic() + pause > limit.giveUpAt) {
      const why = await whyNotWhole(status, committed, store);
      throw new DeploymentError('NotWhole', `cluster "${cluster}" did not become whole in time: ${why}`);
    }
    await clock.sleep(pause, limit.signal);
    pause = Math.min(LONGEST_PAUSE, pause * 1.25);
  }
}

/**
 * A cluster that a new resource takes over can have a volume that only a person can help. The deployment did not cause
 * that, and its rollback would not fix it.
 */
function waitsOnlyForVolumes({ held, waiting, machines }: ClusterStatus, { spec }: CommittedSpec): boolean {
  const blocking = held.filter(({ rule }) => !['side-work', 'inodes', 'certificate'].includes(rule));
  const subjects = [...blocking, ...waiting].map(({ subject }) => subject);
  // A pass that launches machines doesn't wait for them yet.
  const declared = Object.values(spec.groups).reduce((sum, group) => sum + machineCount(group), 0);
  return subjects.length > 0 && subjects.every(isVolumeSubject) && (machines?.inService.length ?? 0) >= declared;
}

/** Counts only launches that were tried with this spec, because the last deployment may have fixed the cause. */
async function endIfRefused(
  { held }: ClusterStatus,
  { committedAt }: CommittedSpec,
  { store, cluster }: DeploymentTools,
): Promise<void> {
  const refused = held.filter(({ rule }) => rule === 'refused');
  if (refused.length === 0) return;
  const { records } = await store.load();
  const tried = [...records.launches.values()].filter(({ intendedAt }) => intendedAt >= committedAt);
  const now = refused.filter(({ subject }) =>
    tried.some(({ slot, group }) => group === subject || slot === slotOfLogicalId(subject)),
  );
  if (now.length === 0) return;
  const reasons = [...Map.groupBy(now, ({ reason }) => reason)].map(
    ([reason, alike]) => `${alike.map(({ subject }) => subject).join(', ')}: ${reason}`,
  );
  throw new DeploymentError('LaunchRefused', `EC2 refuses machines of cluster "${cluster}": ${reasons.join('. ')}`);
}
