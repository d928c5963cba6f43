/**
 * Finds the data that only a machine itself can report, because no named volume of a service has it (Safety 24). The
 * machine is asked before each disruption, so a hold ends as soon as the data has a disk, or may be lost.
 */

import type { Cluster } from '../cluster.ts';
import type { TaskDataSeen, WorkloadSeen } from '../seen/impact-seen.ts';
import type { Disruption } from './impact.ts';
import { needsRepair } from './worker-claims.ts';

/** Where data lies that is in no local volume of a service. */
export type DataPlace =
  /** In a task's own files or anonymous volumes, which end with the task. */
  | { readonly kind: 'task'; readonly path: string }
  /** In the container of a task that has crashed, or that a release has replaced without saving its files. */
  | { readonly kind: 'stopped-task'; readonly path: string; readonly container: string; readonly machine: string }
  /** A database in a folder of the machine, which the task mounts. */
  | { readonly kind: 'machine-folder'; readonly folder: string }
  /** A local volume with the files that a rollback or `remove` has saved from a task, and that has got no disk. */
  | { readonly kind: 'saved'; readonly machine: string };

export interface UnlistedData {
  /** The name by which `everswarm volumes keep` and a person's consent know the data, such as `shop_web:/uploads`. */
  readonly volume: string;
  readonly services: readonly string[];
  readonly place: DataPlace;
}

/** The folder of the EBS volume that a machine with a fixed IP address passes on to its replacement. */
const DOCKER_FOLDER = '/var/lib/docker';

/** Whether a disruption may wait for data without a disk. A repair, such as a restart or a reboot, never waits. */
export function mayWaitForTaskData(cluster: Cluster, { instance, kind }: Disruption): boolean {
  return kind !== 'restart' && !needsRepair(cluster, instance);
}

/** @param losesOwnDisk whether the disk with Docker's data ends with the machine */
export function findUnlistedData(
  cluster: Cluster,
  disruption: Disruption,
  losesOwnDisk: boolean,
): readonly UnlistedData[] {
  if (!mayWaitForTaskData(cluster, disruption)) return [];
  const { id, logicalId = id } = disruption.instance;
  const { machines, workloads } = cluster.observation.impact ?? {};
  const { taskData = [], saved = [] } = machines?.get(id)?.copies ?? {};
  // In a cluster with one machine, the task has nowhere else to start, so it finds its data again on the EBS volume.
  const isFoundAgain = ({ source }: TaskDataSeen) =>
    source !== undefined && isBelow(DOCKER_FOLDER, source) && cluster.machines.length === 1 && !losesOwnDisk;
  // Without the managers' list of services, nothing says that the data may be lost.
  const isNeeded = (data: TaskDataSeen) => workloads?.services.some((service) => needsData(service, data)) ?? true;
  const inTasks = taskData
    .filter((data) => isNeeded(data) && !isFoundAgain(data))
    .map((data) => describeTaskData(data, logicalId));
  const inSavedVolumes = (losesOwnDisk ? saved : []).map(
    (volume): UnlistedData => ({ volume, services: [], place: { kind: 'saved', machine: logicalId } }),
  );
  // Several replicas on one machine have their data at the same path.
  return [...new Map([...inTasks, ...inSavedVolumes].map((data) => [data.volume, data])).values()];
}

/** Whether a service needs this data. Jobs, global services and finished migrations don't need their old files. */
function needsData(workload: WorkloadSeen, { service, file, stoppedContainer }: TaskDataSeen): boolean {
  const { name, mode, runsOn, isStarting, movement, disposablePaths = [] } = workload;
  // A service without a running task hasn't ended if Swarm is still going to start one. During `volumes keep`, for
  // example, the next task waits until its disk is ready.
  const expectsTask = isStarting || movement.unplaced > 0 || movement.update === 'running';
  const hasEnded = stoppedContainer !== undefined && runsOn.length === 0 && !expectsTask;
  return name === service && mode === 'replicated' && !hasEnded && !disposablePaths.some((path) => isBelow(path, file));
}

function describeTaskData(
  { service, path, source, stoppedContainer: container }: TaskDataSeen,
  machine: string,
): UnlistedData {
  if (container !== undefined)
    return {
      volume: `${container}:${path}`,
      services: [service],
      place: { kind: 'stopped-task', path, container, machine },
    };
  const place: DataPlace = source === undefined ? { kind: 'task', path } : { kind: 'machine-folder', folder: source };
  return { volume: `${service}:${path}`, services: [service], place };
}

function isBelow(folder: string, path: string): boolean {
  return `${path}/`.startsWith(`${folder.replace(/\/$/, '')}/`);
}
