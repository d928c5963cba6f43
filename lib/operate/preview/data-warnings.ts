import { shortList } from '../../base/text/few.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { findLostHomes, formatVolumeMoveCommand, volumesAt } from '../../cluster/disks/homes-in-use.ts';
import {
  adviseOnLocalData,
  describeLocalVolume,
  findLocalDataOn,
  surveyLocalData,
  UNKNOWN_LOCAL_DATA,
} from '../../cluster/disks/local-data.ts';
import { findVolumeUse } from '../../cluster/disks/volume-use.ts';
import { isLive, isOutdated } from '../../cluster/groups/groups.ts';
import { imageExpiry } from '../../cluster/groups/image-refresh.ts';
import { hasMachineOrder } from '../../cluster/groups/replacement.ts';
import { assessImpact } from '../../cluster/impact/impact.ts';
import type { InstanceSeen } from '../../cluster/seen/observation.ts';
import { takesTasks } from '../../cluster/swarm/swarm-view.ts';
import { canReplaceMachines } from '../../controller/plan/disruption-budget.ts';
import { staysDrained } from '../../controller/plan/nodes/managers-without-workloads.ts';
import { refreshWindowOf, windowText } from '../../spec/settings/disks.ts';
import type { CommittedSpec } from '../../spec/spec.ts';
import type { ChangeRefusal, DataAtRisk, DiskServicePause, NextRefresh, RefreshHold } from './change-preview.ts';

/**
 * Lists the machines that the controller must drain before the cluster matches `swarm.yaml`: those that it replaces or
 * removes, and managers that should no longer run services.
 */
export function machinesToDrain(cluster: Cluster): readonly InstanceSeen[] {
  const { machines, surplus, instances, formerIds } = cluster;
  const changed = machines.filter((machine) => {
    const isFreed = staysDrained(cluster, machine) && cluster.nodesOf(machine).some(takesTasks);
    return isFreed || isOutdated(machine) || hasMachineOrder(cluster, machine.instance.id, 'replace');
  });
  const former = instances.filter((candidate) => isLive(candidate) && formerIds.includes(candidate.logicalId ?? ''));
  return [...[...changed, ...surplus].map(({ instance }) => instance), ...former];
}

/**
 * Finds the local data that services lose with these machines, or returns `undefined` if they lose none.
 * @param options with `keepsMachines`, the machines are only drained, so only tasks that move lose their data
 */
export function findLocalDataAtRisk(
  cluster: Cluster,
  machines: readonly InstanceSeen[],
  { keepsMachines = false } = {},
): DataAtRisk | undefined {
  const nodes = machines.flatMap(({ id }) => cluster.nodesOn(id));
  // A cluster with only one machine loses no local data: its tasks have nowhere else to start, and the next machine
  // gets the same EBS volume.
  const isAlone = cluster.machines.length === 1 && cluster.surplus.length === 0 && cluster.managerIds.all.size === 1;
  if (nodes.length === 0 || isAlone) return undefined;
  const { volumes: all, isComplete } = surveyLocalData(cluster);
  const endsVolumes = !keepsMachines && machines.some(({ logicalId }) => logicalId === undefined);
  const volumesOnMachines = findLocalDataOn(cluster, machines).filter(
    ({ instanceIds }) => endsVolumes || instanceIds.length > 0,
  );
  const volumes = [...volumesOnMachines, ...all.filter(({ isGlobal }) => isGlobal && endsVolumes)];
  const risks = [...volumes.map(describeLocalVolume), ...(isComplete ? [] : [UNKNOWN_LOCAL_DATA])];
  if (risks.length === 0) return undefined;
  return { volumes: volumes.map(({ volume }) => volume), risks, remedy: adviseOnLocalData(volumes) };
}

/**
 * Finds, for each of these machines, the services that stop while it is away because their disks are attached to it.
 */
export function findDiskServicePauses(
  cluster: Cluster,
  machines: readonly InstanceSeen[],
): readonly DiskServicePause[] {
  const use = findVolumeUse(cluster);
  const fixedIps = [...new Set(machines.flatMap(({ logicalId }) => logicalId ?? []))].sort(compareText);
  return fixedIps.flatMap((home) => {
    const volumes = volumesAt(cluster.records, home);
    const users = use?.services.filter(({ wishes }) => wishes.some(({ volume }) => volumes.includes(volume))) ?? [];
    const services = users.map(({ name }) => name).sort(compareText);
    const isUnused = services.length === 0 && use?.isCut === false;
    return volumes.length === 0 || isUnused ? [] : [{ home, volumes, services }];
  });
}

/** Names the services that pause, such as `shop_db, shop_queue`. Without the managers' list, it names their volumes. */
export function pausedInWords({ volumes, services }: Pick<DiskServicePause, 'volumes' | 'services'>): string {
  return services.length > 0 ? services.join(', ') : `the services of ${volumes.join(', ')}`;
}

/**
 * Lists the coming automatic AMI updates that the controller postpones to protect data in local volumes, or that will
 * pause services with disks.
 */
export function nextRefreshes(cluster: Cluster): readonly NextRefresh[] {
  return cluster.groups.flatMap((group): NextRefresh[] => {
    const due = imageExpiry(cluster, group);
    if (due === undefined || !canReplaceMachines(group)) return [];
    const machines = cluster.instances.filter((candidate) => candidate.group === group.name && isLive(candidate));
    const hold = predictRefreshHold(cluster, group.name, machines);
    const pauses = findDiskServicePauses(cluster, machines);
    if (hold === undefined && pauses.length === 0) return [];
    const window = refreshWindowOf(cluster.committed.spec) && windowText(cluster.committed.spec);
    return [{ group: group.name, due, window, pauses, hold }];
  });
}

function predictRefreshHold(
  cluster: Cluster,
  group: string,
  machines: readonly InstanceSeen[],
): RefreshHold | undefined {
  const losesData = (instance: InstanceSeen) =>
    assessImpact(cluster, { instance, kind: 'replace' }).losses.some(({ kind }) => kind === 'local-data');
  const volumes = findLocalDataOn(cluster, machines.filter(losesData));
  if (volumes.length === 0) return undefined;
  const anyway = `To accept the loss this time, run \`everswarm machine refresh ${group}\`.`;
  return { reason: shortList(volumes.map(describeLocalVolume)), remedy: `${adviseOnLocalData(volumes)} ${anyway}` };
}

/**
 * Refuses a `swarm.yaml` that removes a machine to which disks are attached. The controller would postpone that removal
 * indefinitely, and keep reporting the cluster as incomplete.
 */
export function findDiskMachineRefusals(
  before: CommittedSpec,
  { committed, records }: Cluster,
): readonly ChangeRefusal[] {
  return findLostHomes(before, committed, records).map(({ logicalId, volumes }) => ({
    code: 'home',
    what: `${logicalId} would no longer run services`,
    why: `it holds the disk of ${shortList(volumes)}`,
    remedy:
      `First run \`${formatVolumeMoveCommand(volumes)}\`. ` +
      'For a volume that you no longer need, run `everswarm volumes delete`.',
  }));
}
