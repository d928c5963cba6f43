import { counted } from '../../../base/text/words.ts';
import { MINUTE } from '../../../base/time.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { machinesWithTasks, machinesWithWrongNames } from '../../../cluster/health/tasks-network.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { NetworkSeen } from '../../../cluster/seen/observation.ts';
import type { Draft } from '../draft.ts';

/**
 * Has machines restore lost forwarding entries of overlay networks, because connections to the tasks behind them would
 * time out for good (moby#52661). They also restart the tasks that Docker will never register (moby#35508). Other
 * missing DNS names come back by themselves, so the controller only reports those.
 *
 * The machines are asked last, when the plan has nothing else to do.
 */
export function planNetworkRepairs(cluster: ClusterWithQuorum, draft: Draft): void {
  const { network } = cluster.observation;
  if (network === undefined) {
    if (draft.isQuiet) draft.askAboutNetwork(machinesWithTasks(cluster));
    return;
  }
  const repairable = [...network].filter(([, seen]) => listRepairReasons(seen).length > 0);
  if (repairable.length > 0) {
    const instanceIds = repairable.map(([id]) => id).sort();
    const reasons = new Set(repairable.flatMap(([, seen]) => listRepairReasons(seen)));
    draft.act({ kind: 'repairNetwork', instanceIds, reason: [...reasons].sort().join('; ') });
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

function listRepairReasons({ lostEntries, unregisteredTasks = 0 }: NetworkSeen): readonly string[] {
  return [
    ...(lostEntries > 0 ? ['their tasks would lose the connection to tasks on other machines'] : []),
    ...(unregisteredTasks > 0 ? ['Docker sends no requests to some healthy tasks, so those tasks must restart'] : []),
  ];
}
