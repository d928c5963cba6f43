// A machine whose root disk is completely full can't run a script, and so can't report that it is full. So a machine
// counts as full until it says otherwise, or until it is replaced.
import { SECOND } from '../../base/time.ts';
import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { KnownMachineDisks } from '../last-known.ts';
import { reportedSpace } from './faults.ts';
import { describeMachineInodeShortage, findFullDisksOfManagers, findFullWorkers } from './fullness.ts';

/**
 * An SSM agent also fails once when its process is killed. If it keeps failing for this long, its root disk is the
 * cause.
 */
const AGENT_FAILURE_LASTS = 100 * SECOND;

export interface MachineDisks extends KnownMachineDisks {
  readonly isManager: boolean;
}

/** The machines whose own disks are in trouble now, or were when they last answered. The managers come first. */
export function findTroubledMachineDisks(cluster: Cluster): readonly MachineDisks[] {
  const before = new Map(cluster.input.lastKnown?.machineDisks?.map((known) => [known.instanceId, known]));
  const fullNow = [
    ...findFullDisksOfManagers(cluster).map(({ instanceId }) => instanceId),
    ...findFullWorkers(cluster, (id) => reportedSpace(cluster, id)),
  ];
  const troubled = cluster.instances.filter(isLive).flatMap(({ id: instanceId, logicalId }) => {
    const space = reportedSpace(cluster, instanceId);
    const known =
      space === undefined
        ? withoutReport(cluster, before.get(instanceId) ?? { instanceId, full: 0 })
        : {
            instanceId,
            full: fullNow.filter((id) => id === instanceId).length,
            inodeShortage: describeMachineInodeShortage(space),
          };
    if (known.full === 0 && known.inodeShortage === undefined && known.agentFailsSince === undefined) return [];
    return [{ ...known, isManager: logicalId !== undefined && cluster.managerIds.declared.has(logicalId) }];
  });
  return troubled.toSorted((a, b) => Number(b.isManager) - Number(a.isManager));
}

function withoutReport(cluster: Cluster, known: KnownMachineDisks): KnownMachineDisks {
  if (cluster.observation.network?.get(known.instanceId)?.hasAgentFailed !== true) return known;
  const { agentFailsSince = cluster.now } = known;
  if (cluster.now - agentFailsSince < AGENT_FAILURE_LASTS) return { ...known, agentFailsSince };
  return { ...known, agentFailsSince, full: Math.max(1, known.full), isRootUnwritable: true };
}

/** Counts the almost full disks of the managers, and the workers that have such a disk. */
export function countFullMachines(cluster: Cluster): { readonly managerDisks: number; readonly workers: number } {
  const full = findTroubledMachineDisks(cluster).filter((machine) => machine.full > 0);
  const managers = full.filter(({ isManager }) => isManager);
  return { managerDisks: managers.reduce((sum, one) => sum + one.full, 0), workers: full.length - managers.length };
}
