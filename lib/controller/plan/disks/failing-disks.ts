import { shortList } from '../../../base/text/few.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type Disk, volumeSubject } from '../../../cluster/disks/disks.ts';
import {
  FAULT_WORDS,
  findUnfinishedRemount,
  hasImpairedEbs,
  remountOf,
  reportedSpace,
} from '../../../cluster/disks/faults.ts';
import { describeInodeShortage } from '../../../cluster/disks/fullness.ts';
import { findTroubledMachineDisks } from '../../../cluster/disks/machine-disks.ts';
import type { DiskRemount } from '../../../cluster/disks/records.ts';
import type { HeldRule } from '../../../cluster/held-rules.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Held } from '../action.ts';
import type { Draft } from '../draft.ts';
import { SEE_HEALTH } from './attachments.ts';

const SEE_DOCS = 'see "everswarm docs held-disk-fails"';
/**
 * If more machines than this have a disk problem, they share one message, because a failure of EBS can hit a whole
 * zone.
 */
const MAX_SEPARATE_HOLDS = 5;

/** Reports each disk that is read-only or fails (Safety 41). A machine speaks only for its own disks (Safety 17). */
export function holdFailingDisks(cluster: Cluster, draft: Draft): void {
  for (const disk of cluster.disks) {
    const trouble = findVolumeTrouble(cluster, disk);
    if (trouble !== undefined) draft.hold(trouble.rule, volumeSubject(disk.volume), trouble.reason);
  }
  const held = reportMachineProblems(cluster, 'disk-fails', (id) => findMachineTrouble(cluster, id));
  for (const { rule, subject, reason } of held) draft.hold(rule, subject, reason);
}

/**
 * Reports disks that run out of inodes, and root disks that take no writes. These reports are only in the status and
 * not in a plan, because the deployment that grows such a disk needs a cluster that counts as healthy.
 */
export function findInodeHolds(cluster: Cluster): readonly Held[] {
  const remedy = 'delete files, or see "everswarm docs held-inodes"';
  const ofVolumes = cluster.disks.flatMap(({ volume, link }): Held[] => {
    const shortage = describeInodeShortage(link?.fileSystem);
    if (shortage === undefined) return [];
    const reason = `the volume's disk has ${shortage}; ${remedy}`;
    return [{ rule: 'inodes', subject: volumeSubject(volume), reason, until: undefined }];
  });
  const machines = new Map(
    findTroubledMachineDisks(cluster).map((machineDisk) => [machineDisk.instanceId, machineDisk]),
  );
  const ofMachines = reportMachineProblems(cluster, 'inodes', (id) => {
    const shortage = machines.get(id)?.inodeShortage;
    return shortage && `${shortage}; ${remedy}`;
  });
  const unwritable = reportMachineProblems(cluster, 'disk-fails', (id) => {
    if (machines.get(id)?.isRootUnwritable !== true || findMachineTrouble(cluster, id) !== undefined) return undefined;
    return `the machine's SSM agent can't run scripts, so its root disk is probably full or read-only; ${adviseReplacement(id)}`;
  });
  return [...ofVolumes, ...ofMachines, ...unwritable];
}

function reportMachineProblems(
  cluster: Cluster,
  rule: HeldRule,
  why: (id: string) => string | undefined,
): readonly Held[] {
  const held = cluster.machines.flatMap(({ instance: { id } }): Held[] => {
    const reason = why(id);
    return reason === undefined ? [] : [{ rule, subject: id, reason, until: undefined }];
  });
  const [first] = held;
  if (first === undefined || held.length <= MAX_SEPARATE_HOLDS) return held;
  const reason = `${shortList(held.map(({ subject }) => subject))}; the first: ${first.reason}`;
  return [{ ...first, subject: cluster.name, reason }];
}

function adviseReplacement(instanceId: string): string {
  return `run "everswarm machine replace ${instanceId}"`;
}

function findMachineTrouble(cluster: Cluster, id: string): string | undefined {
  const replace = adviseReplacement(id);
  // Don't report a disk problem if EC2 says that the machine's host has failed, because another repair handles that.
  if (cluster.observation.statusChecks?.get(id)?.hostFailedSince !== undefined) return undefined;
  if (hasImpairedEbs(cluster, id)) return `${describeImpairedEbs(id)}; if it lasts, ${replace}`;
  const { fileSystem, rootFileSystem } = reportedSpace(cluster, id) ?? {};
  if (rootFileSystem?.fault !== undefined)
    return `the machine's root disk ${FAULT_WORDS[rootFileSystem.fault]}; ${replace}`;
  return fileSystem?.fault && `the machine's disk for Docker ${FAULT_WORDS[fileSystem.fault]}; ${replace}`;
}

function describeImpairedEbs(instanceId: string | undefined): string {
  return `EC2 reports that an EBS volume of ${instanceId} completes no I/O; ${SEE_HEALTH}`;
}

type Trouble = Pick<Held, 'rule' | 'reason'>;

function findVolumeTrouble(cluster: Cluster, disk: Disk): Trouble | undefined {
  const { record, machine, link } = disk;
  // If EC2 reports that EBS completes no I/O on the disk's machine, report the volume under the name `disk`, which
  // appears in `everswarm status` but sends no notification. People get one notification about the machine instead of
  // one for each of its volumes.
  if (hasImpairedEbs(cluster, machine?.id)) return { rule: 'disk', reason: describeImpairedEbs(machine?.id) };
  const unfinishedRemount = findUnfinishedRemount(disk);
  if (unfinishedRemount !== undefined) return describeRemount(cluster, disk, unfinishedRemount);
  const fault = link?.fileSystem?.fault;
  if (fault === undefined) return undefined;
  const again = remountOf(disk)?.step === 'done' ? ', although the controller has mounted it again' : '';
  const reason = `the volume's disk ${record.diskId} at ${record.home} ${FAULT_WORDS[fault]}${again}; ${SEE_DOCS}`;
  return { rule: 'disk-fails', reason };
}

function describeRemount({ now }: Cluster, { record }: Disk, { diskId, fault, at }: DiskRemount): Trouble {
  const problem = `the volume's disk ${diskId} at ${record.home} ${FAULT_WORDS[fault]}`;
  if (record.obstacle === undefined && now - at < LIMITS.stuck) {
    const steps = 'the controller takes a snapshot, stops its services and mounts it again';
    return { rule: 'remount', reason: `${problem}; ${steps}` };
  }
  const why = record.obstacle === undefined ? '' : `: ${record.obstacle.reason}`;
  return { rule: 'disk-fails', reason: `${problem}, and is not mounted again${why}; ${SEE_DOCS}` };
}
