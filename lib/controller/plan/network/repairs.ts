import { counted } from '../../../base/text/words.ts';
import { MINUTE } from '../../../base/time.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { machinesWithTasks, machinesWithWrongNames } from '../../../cluster/health/tasks-network.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Draft } from '../draft.ts';

/**
 * Has machines restore lost forwarding entries of overlay networks, because connections to the tasks behind them would
 * time out for good (moby#52661). Missing DNS names are only reported here, because they come back by themselves,
 * unless Docker has never registered their tasks (`../../registration/`).
 *
 * The machines are asked last, when the plan has nothing else to do.
 */
export function planNetworkRepairs(cluster: ClusterWithQuorum, draft: Draft): void {
  const { network } = cluster.observation;
  if (network === undefined) {
    if (draft.isQuiet) draft.askAboutNetwork(machinesWithTasks(cluster));
    return;
  }
  const repairable = [...network].filter(([, seen]) => seen.lostEntries > 0);
  if (repairable.length > 0) {
    const instanceIds = repairable.map(([id]) => id).sort();
    const reason = 'their tasks would lose the connection to tasks on other machines';
    draft.act({ kind: 'repairNetwork', instanceIds, reason });
  }
  for (const [instanceId, { hopelessEntries }] of network) {
    if (hopelessEntries === 0) continue;
    const problem = `the machine's tasks can't reach ${counted(hopelessEntries, 'address')} on other machines`;
    const reason = `${problem}; run "systemctl restart docker" on the machine`;
    draft.hold('forwarding', instanceId, reason);
  }
  for (const { instanceId, wrong } of machinesWithWrongNames(cluster)) {
    if (wrong.lastFor < LIMITS.wrongNames) continue;
    const minutes = Math.floor(wrong.lastFor / MINUTE);
    draft.hold(
      'names',
      instanceId,
      `the machine's tasks have not found all services by name for ${minutes} min: ${wrong.what}`,
    );
  }
}
