import { SILENCE_ADVICE } from '../../../base/text/words.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { diskById, liveMachineAt, offeredDisksOn } from '../../../cluster/disks/disks.ts';
import { DISK_LIMITS } from '../../../cluster/disks/labels.ts';
import { isLive } from '../../../cluster/groups/groups.ts';
import type { EbsVolumeSeen, InstanceSeen } from '../../../cluster/seen/observation.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { actionStep, holdStep, type NextDiskStep, waitStep } from './steps.ts';

/** The device names for the disks of services. They begin after `/dev/sdf`, which the machine's own EBS volume has. */
export const DEVICES = [...'ghijklmnopqrstuvwxyz'].slice(0, DISK_LIMITS.atOneHome).map((letter) => `/dev/sd${letter}`);

export const SEE_STATUS = 'see `everswarm status`';
export const SEE_HEALTH = 'check AWS Health for problems with EBS';

/** The live machine of the cluster to which the disk is attached. */
export function findAttachedMachine(
  { instancesById }: Cluster,
  disk: EbsVolumeSeen | undefined,
): InstanceSeen | undefined {
  const attachedMachine = instancesById.get(disk?.attachedTo ?? '');
  return attachedMachine !== undefined && isLive(attachedMachine) ? attachedMachine : undefined;
}

export function isInOutage({ observation }: Cluster, zone: string): boolean {
  return observation.outages?.some((outage) => outage.zone === zone) === true;
}

/** The next step to attach the disk to this machine. @returns `undefined` once the disk is attached */
export function chooseAttachStep(
  cluster: Cluster,
  disk: EbsVolumeSeen,
  machine: InstanceSeen,
): NextDiskStep | undefined {
  const { id } = disk;
  const what = until('diskAttached', id, machine.id);
  if (disk.attachedTo === machine.id && disk.attachment !== 'detaching') {
    return disk.attachment === 'attaching' ? waitStep(what, `replace ${machine.id}`) : undefined;
  }
  const detachStep = chooseDetachStep(cluster, disk);
  if (detachStep !== undefined) return detachStep;
  if (machine.state !== 'running') return waitStep(until('namedInstanceStarted', machine.id), SEE_STATUS);
  const device = chooseDevice(cluster, disk, machine);
  if (device === undefined) {
    return holdStep(`${machine.id} has ${DEVICES.length} disks already. Move one with \`everswarm volumes move\``);
  }
  return actionStep(what, { kind: 'attachDisk', diskId: id, instanceId: machine.id, device });
}

/**
 * The next step to detach the disk from whichever machine has it.
 * Safety 23: the controller never forces a disk off a machine.
 * @returns `undefined` once the disk is detached
 */
export function chooseDetachStep(cluster: Cluster, disk: EbsVolumeSeen): NextDiskStep | undefined {
  const { id, attachedTo, attachment, state } = disk;
  if (attachedTo === undefined) {
    return state === 'available' ? undefined : waitStep(until('diskAvailable', id), SEE_HEALTH);
  }
  const what = until('diskDetached', id, attachedTo);
  const attachedMachine = findAttachedMachine(cluster, disk);
  if (attachedMachine === undefined)
    return waitStep(what, `unmount it there, and run \`aws ec2 detach-volume --volume-id ${id}\``);
  if (attachment !== 'attached') return waitStep(what, `run \`everswarm machine replace ${attachedMachine.id}\``);
  if (offeredDisksOn(cluster, attachedMachine.id) === undefined)
    return waitStep(what, `it does not answer. ${SILENCE_ADVICE}`);
  return actionStep(what, { kind: 'freeDisk', diskId: id, instanceId: attachedMachine.id });
}

/**
 * Chooses a device name for the disk. Disks that wait for one machine take the free names in the order of their ids.
 */
function chooseDevice(cluster: Cluster, disk: EbsVolumeSeen, machine: InstanceSeen): string | undefined {
  const { diskVolumes, disks } = cluster;
  const usedDevices = new Set(
    diskVolumes.flatMap(({ attachedTo, device }) => (attachedTo === machine.id ? [device] : [])),
  );
  const earlierDisks = disks.filter(({ seen, machine: diskMachine, order, record: { change } }) => {
    // The machine from which a person is having a local Docker volume copied to a new disk, if that copy is unfinished.
    // The new disk then needs a device name on that machine, and only later moves to the volume's own machine.
    const copySource = order?.what === 'copy' && change?.isCopied !== true ? order.from : undefined;
    const [diskToAttach, destination] =
      copySource === undefined
        ? [seen, diskMachine]
        : [diskById(cluster, change?.diskId), findCopySource(cluster, copySource)];
    return destination?.id === machine.id && diskToAttach?.state === 'available' && diskToAttach.id < disk.id;
  });
  return DEVICES.filter((device) => !usedDevices.has(device))[earlierDisks.length];
}

/**
 * The machine whose local volume a person wants copied to a disk. `from` is its instance id or its fixed IP address.
 */
export function findCopySource(cluster: Cluster, from: string): InstanceSeen | undefined {
  return cluster.instancesById.get(from) ?? liveMachineAt(cluster, from);
}
