import { REPLICA_LABELS, SCALES_ON_DISK_MACHINE_LABEL, SERVICE_LABELS, VOLUME_LABELS } from '../../../base/names.ts';
import {
  type DiskWish,
  diskConstraint,
  diskLabel,
  formatDiskWish,
  parseDiskConstraint,
} from '../../../cluster/disks/labels.ts';
import {
  CONSTRAINTS,
  constraintsOf,
  MOUNTS,
  type Mount,
  mountsOf,
  type ServiceSpec,
  withValue,
} from '../../docker/service-spec.ts';
import { lockPortOf, withLock, withoutLock } from '../../swarm/specs/lock-port.ts';
import { deviceOf } from '../../swarm/specs/mounts.ts';

interface OverriddenSpec {
  readonly spec: ServiceSpec;
  /** One note for each setting of the Compose files that was overridden. */
  readonly notes: readonly string[];
}

/**
 * Returns a service's Swarm spec in which the volumes of `diskRequests` are mounted from their disks. Applying the
 * function twice changes nothing more.
 * @param lockPort the port whose use keeps a second task from starting, or `undefined` if several tasks may use the
 * disks at once
 */
export function withDisks(
  given: ServiceSpec,
  diskRequests: readonly DiskWish[],
  lockPort: number | undefined,
): OverriddenSpec {
  const volumes = diskRequests.map(({ volume }) => volume);
  const otherConstraints = constraintsOf(given).filter((constraint) => {
    const volume = parseDiskConstraint(constraint);
    return volume === undefined || !volumes.includes(volume);
  });
  const constraints = [...otherConstraints, ...volumes.toSorted().map(diskConstraint)];
  let spec = mapVolumeMounts(given, (mount, volume) => (volumes.includes(volume) ? asDisk(mount, volume) : mount));
  spec = withValue(spec, CONSTRAINTS, constraints);
  for (const request of diskRequests)
    spec = withValue(spec, ['Labels', diskLabel(request.volume)], formatDiskWish(request));
  const guarded = lockPort === undefined ? allowSeveralTasks(spec) : restrictToOneTask(spec, lockPort);
  const overridden = withOverrides(guarded.spec);
  return { spec: overridden.spec, notes: [...guarded.notes, ...overridden.notes] };
}

const MAX_REPLICAS = ['TaskTemplate', 'Placement', 'MaxReplicas'] as const;
const SCALES_AT_HOME = ['Labels', SCALES_ON_DISK_MACHINE_LABEL] as const;

/** Safety 22: no two tasks of the service use its disks together. */
function restrictToOneTask(given: ServiceSpec, lockPort: number): OverriddenSpec {
  // With one replica per node, `docker service scale` can't start a second task on the disk's machine.
  let spec = withLock(withValue(withValue(given, MAX_REPLICAS, 1), SCALES_AT_HOME, undefined), lockPort);
  const notes: string[] = [];
  for (const kind of ['Update', 'Rollback'] as const) {
    if (spec[`${kind}Config`]?.Order !== 'start-first') continue;
    spec = withValue(spec, [`${kind}Config`, 'Order'], 'stop-first');
    const why = 'because two tasks must not write to one disk';
    notes.push(`${kind.toLowerCase()}_config.order is stop-first instead of start-first, ${why}`);
  }
  return { spec, notes };
}

/**
 * Lets several tasks use the disks at once. It removes what a stored spec may have to prevent a second task: a
 * published port that acts as a lock, and the limit of one task per node.
 */
function allowSeveralTasks(given: ServiceSpec): OverriddenSpec {
  const spec = lockPortOf(given) === undefined ? given : withValue(withoutLock(given), MAX_REPLICAS, undefined);
  const followsCpu = spec.Labels?.[REPLICA_LABELS.range] !== undefined;
  return { spec: withValue(spec, SCALES_AT_HOME, followsCpu ? 'true' : undefined), notes: [] };
}

/** Overrides the settings that a service with a disk can't have. */
function withOverrides(given: ServiceSpec): OverriddenSpec {
  let spec = given;
  const notes: string[] = [];
  if (spec.TaskTemplate?.RestartPolicy?.MaxAttempts) {
    spec = withValue(spec, ['TaskTemplate', 'RestartPolicy', 'MaxAttempts'], undefined);
    notes.push('restart_policy.max_attempts is ignored, because the task must try until its disk is back');
  }
  for (const { key } of Object.values(SERVICE_LABELS)) {
    if (spec.Labels?.[key] === undefined) continue;
    spec = withValue(spec, ['Labels', key], undefined);
    notes.push(`the label ${key} is ignored, because the task stays with its disk`);
  }
  return { spec, notes };
}

/**
 * Warns of a restart condition that would leave a server down. The condition is not overridden, because only the user
 * knows whether the task is a migration, which must not start again.
 */
export function describeRestartCondition(spec: ServiceSpec): readonly string[] {
  const condition = spec.TaskTemplate?.RestartPolicy?.Condition || 'any';
  if (condition === 'any' || typeof spec.Mode?.ReplicatedJob?.MaxConcurrent === 'number') return [];
  const when = condition === 'none' ? 'ends' : 'ends with exit code 0';
  return [
    `with restart_policy.condition ${condition}, a task that ${when} when its machine shuts down ` +
      "doesn't come back; a server needs condition any",
  ];
}

const SIZE_LABEL = ['VolumeOptions', 'Labels', VOLUME_LABELS.size] as const;

function asDisk(mount: Mount, volume: string): Mount {
  const driver = { Name: 'local', Options: { type: 'ext4', device: deviceOf(volume) } };
  // The size goes into a label of the service, because changing it in the mount would restart the task.
  return withValue(withValue(mount, SIZE_LABEL, undefined), ['VolumeOptions', 'DriverConfig'], driver);
}

/** Keeps the size labels of the running mounts. A change would restart the task, perhaps away from its local volume. */
export function withRunningSizes(spec: ServiceSpec, current: ServiceSpec | undefined): ServiceSpec {
  return mapVolumeMounts(spec, (mount, volume) => {
    const running = mountsOf(current).find((one) => one.Source === volume);
    const size = running?.VolumeOptions?.Labels?.[VOLUME_LABELS.size];
    return running === undefined ? mount : withValue(mount, SIZE_LABEL, size);
  });
}

function mapVolumeMounts(spec: ServiceSpec, change: (mount: Mount, volume: string) => Mount): ServiceSpec {
  const mounts = mountsOf(spec).map((mount) => (mount.Type === 'volume' ? change(mount, mount.Source ?? '') : mount));
  return mounts.length === 0 ? spec : withValue(spec, MOUNTS, mounts);
}
