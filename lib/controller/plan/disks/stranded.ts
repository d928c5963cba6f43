import { shortList } from '../../../base/text/few.ts';
import { formatAge, momentInWords } from '../../../base/text/words.ts';
import { diskBackupKey } from '../../../cluster/backups.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { awaitsManagerAnswers, measureStrandedTime } from '../../../cluster/disks/absent-homes.ts';
import { type Disk, liveMachineAt, volumeSubject } from '../../../cluster/disks/disks.ts';
import { type Home, listHomes } from '../../../cluster/disks/homes.ts';
import { listTakenHomes } from '../../../cluster/disks/homes-in-use.ts';
import { DISK_LIMITS, findTiedVolumes, parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import type { VolumeUserSeen, VolumeUseSeen } from '../../../cluster/seen/volume-use-seen.ts';
import { takesTasks } from '../../../cluster/swarm/swarm-view.ts';
import { architectureOf } from '../../../spec/groups/instance-type.ts';
import type { Draft } from '../draft.ts';
import { findUnmetConstraint } from '../services/constraints.ts';
import { isInOutage } from './attachments.ts';

export const SEE_OTHER_ZONE = '`everswarm docs the-only-machines-zone-is-down`';

/**
 * A disk whose machine stays away, with the other disks that the same services use. They can move to another machine
 * only together, so people get one piece of advice for all of them.
 */
interface StrandedDisks {
  readonly first: Disk;
  /** All disks that must move together, including `first`. */
  readonly all: readonly Disk[];
  /** The placement constraints of all services of these disks. `undefined` if no manager lists the services. */
  readonly constraints: readonly string[] | undefined;
}

/**
 * Tells people how to move the disks of a machine that stays away. The controller moves no disk unasked (decision 59).
 */
export function holdStranded(cluster: Cluster, draft: Draft, use: VolumeUseSeen | undefined): void {
  if (awaitsManagerAnswers(cluster)) return;
  const advisedDisks = new Set<Disk>();
  for (const disk of cluster.disks) {
    const strandedFor = measureStrandedTime(cluster, disk);
    if (strandedFor === undefined || advisedDisks.has(disk)) continue;
    const stranded = findTiedDisks(cluster, disk, use);
    for (const tiedDisk of stranded.all) advisedDisks.add(tiedDisk);
    // Advise nothing if a person has already requested a change to one of these disks. That request reports its own
    // problems.
    if (stranded.all.some(({ order }) => order !== undefined)) continue;

    const state = disk.machine?.state === 'unknown' ? 'has been out of reach' : 'has had no machine';
    const problem = `its IP address ${disk.record.home} ${state} for ${formatAge(strandedFor)}`;
    draft.hold('stranded', volumeSubject(disk.volume), `${problem}. ${adviseMove(cluster, stranded)}`);
  }
}

export function isAtOnlyManager({ managerIds }: Cluster, { record }: Disk): boolean {
  return managerIds.declared.size === 1 && managerIds.declared.has(record.home);
}

/** Finds the disks that share a service with this disk, because `volumes move` takes all of them along. */
function findTiedDisks({ disks }: Cluster, first: Disk, use: VolumeUseSeen | undefined): StrandedDisks {
  if (use === undefined) {
    return { first, all: disks.filter(({ record }) => record.home === first.record.home), constraints: undefined };
  }
  const tied = findTiedVolumes(first.volume, use.services.map(listServiceVolumes));
  const services = use.services.filter((service) => listServiceVolumes(service).some((volume) => tied.has(volume)));
  const constraints = services.flatMap((service) => service.constraints ?? []);
  return { first, all: disks.filter(({ volume }) => tied.has(volume)), constraints };
}

function listServiceVolumes({ wishes: requestedDisks, constraints = [] }: VolumeUserSeen): readonly string[] {
  return [
    ...requestedDisks.map(({ volume }) => volume),
    ...constraints.flatMap((constraint) => parseDiskConstraint(constraint) ?? []),
  ];
}

function adviseMove(cluster: Cluster, stranded: StrandedDisks): string {
  const { first, all, constraints } = stranded;
  const withData = all.filter(({ record }) => record.state === 'used');
  const areDetached = withData.every(({ seen }) => seen?.state === 'available' && !isInOutage(cluster, seen.zone));
  const { loss, withoutBackup } = assessBackups(cluster, withData);
  if (!areDetached && withoutBackup.length > 0) {
    const lack = `there is no complete backup of ${shortList(withoutBackup)}`;
    return `No move is possible: a disk is out of reach, and ${lack}. Wait for EC2`;
  }
  if (isAtOnlyManager(cluster, first)) {
    const price = areDetached ? 'loses nothing if `everswarm volumes backup` succeeds first' : `loses ${loss}`;
    return `No move is possible without the only manager. Wait, or follow ${SEE_OTHER_ZONE}, which ${price}`;
  }
  if (constraints === undefined) return 'A move needs managers with a leader. Then `everswarm status` names it';

  const withoutDisk = all.find(({ record }) => record.state === 'wanted');
  if (withoutDisk !== undefined)
    return `No move is possible while its services use ${withoutDisk.volume}, which has no disk`;

  const destination = chooseDestination(cluster, stranded, areDetached);
  if (destination === undefined) {
    const remedy =
      'add a worker with `logicalIds` in another zone that meets them. Then `everswarm status` names the move';
    return `No other machine with \`logicalIds\` works, has room, and meets the constraints of its services. Wait, or ${remedy}`;
  }
  const move = `everswarm volumes move ${first.volume} ${destination.logicalId}`;
  const others = all.filter((other) => other !== first).map(({ volume }) => volume);
  const along = others.length === 0 ? '' : `takes ${shortList(others)} along, and `;
  if (areDetached) return `Wait, or run \`${move}\`. That ${along}loses nothing`;
  return `Wait, or run \`${move} --from-backup\`. That ${along}loses ${loss}`;
}

/** Says what these volumes would lose if they returned to their backups, judged by the oldest backup. */
function assessBackups({ records, now }: Cluster, disks: readonly Disk[]) {
  const checks = disks.map(({ volume }) => ({ volume, seen: records.backupCheck?.volumes[diskBackupKey(volume)] }));
  const withoutBackup = checks.flatMap(({ volume, seen }) => (seen && seen.restorable === undefined ? volume : []));
  const times = checks.flatMap(({ seen }) => seen?.restorable ?? []);
  if (times.length < disks.length) return { withoutBackup, loss: 'the writes since the last backup, if there is one' };

  const oldest = Math.min(...times);
  const loss = `the writes of the last ${formatAge(now - oldest)}, since the backup of ${momentInWords(oldest)}`;
  return { withoutBackup, loss };
}

/**
 * Chooses the machine that the controller suggests to people as the target of `everswarm volumes move`, for disks whose
 * own machine is missing or unreachable. Detached disks move fastest within their zone, but unreachable
 * disks should leave their zone.
 */
function chooseDestination(cluster: Cluster, { first, all, constraints = [] }: StrandedDisks, areDetached: boolean) {
  const volumes = all.map(({ volume }) => volume);
  const taken = listTakenHomes(cluster.records, volumes);
  const disksAt = ({ logicalId }: Home) => taken.filter((candidate) => candidate === logicalId).length;
  const processor = first.home && architectureOf(first.home.spec.instanceType);
  const hasProcessor = ({ spec }: Home) => architectureOf(spec.instanceType) === processor;
  const isInBestZone = ({ zone }: Home) => (zone === first.seen?.zone) === areDetached;
  const isInGroup = ({ group }: Home) => group === first.home?.group;
  return listHomes(cluster.committed)
    .filter((candidate) => runsTasks(cluster, candidate) && findUnmetConstraint(constraints, candidate) === undefined)
    .filter((candidate) => disksAt(candidate) + all.length <= DISK_LIMITS.atOneHome)
    .toSorted(
      (a, b) =>
        Number(hasProcessor(b)) - Number(hasProcessor(a)) ||
        Number(isInBestZone(b)) - Number(isInBestZone(a)) ||
        Number(isInGroup(b)) - Number(isInGroup(a)) ||
        disksAt(a) - disksAt(b),
    )[0];
}

function runsTasks(cluster: Cluster, { logicalId }: Home): boolean {
  const machine = liveMachineAt(cluster, logicalId);
  return machine !== undefined && cluster.healthy.has(machine.id) && cluster.nodesOn(machine.id).some(takesTasks);
}
