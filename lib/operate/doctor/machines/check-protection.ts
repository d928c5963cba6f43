/**
 * The part of `everswarm doctor`'s check `backups` that reports backups of disks without their deletion lock or their
 * copy in another Region.
 */

import { shortList } from '../../../base/text/few.ts';
import { counted, momentInWords } from '../../../base/text/words.ts';
import { HOUR } from '../../../base/time.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import {
  type DiskBackups,
  findAbandonedBackups,
  findMissingLocks,
  type RegionBackups,
  summarizeBackups,
} from '../../../cluster/disks/backups.ts';
import { describeDeniedRegion, findTooManyCopies } from '../../../cluster/disks/copy-risks.ts';
import { describeUnrestored, findUnrestoredVolumes } from '../../../cluster/disks/unrestored.ts';
import { describeBackupKeyRisk } from '../../../spec/settings/backup-risks.ts';
import { describeOwnRegionRisk } from '../../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import { observedProtection, protectionsInWords, unknownsInWords } from '../../disks/backup-protection.ts';
import { describeFirstProtection } from '../../disks/first-protection.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

type BackupFinding = Omit<Finding, 'check'>;

const RUNBOOK = '`everswarm docs backups-old`';
/** A backup should be locked within this time. It needs time to complete, and the controller checks once an hour. */
const LOCKED_WITHIN = 2 * HOUR;

/** How old the volumes' backups are, whether they are locked, and where their copies are. */
export function protectionDetails({ cluster, overview, diskBackups }: DoctorFacts): readonly string[] {
  if (!diskBackups.seen) return protectionsInWords(overview.volumes, cluster.now);
  const volumes = overview.volumes.map(({ name, backedUpAt }) => ({
    name,
    backedUpAt,
    protection: observedProtection(cluster, name, diskBackups.value),
  }));
  const details = protectionsInWords(volumes, cluster.now);
  const isUnprotected = details.length === 0 && volumes.some(({ backedUpAt }) => backedUpAt !== undefined);
  return isUnprotected ? ['no backup is locked or copied to another Region (`everswarm docs backups`)'] : details;
}

export function protectionFindings(facts: DoctorFacts): readonly Finding[] {
  const { spec, deployment } = facts.cluster.committed;
  const findings = facts.overview.volumes
    .flatMap(({ backupTroubles }) => backupTroubles)
    .map(({ what }): BackupFinding => ({ severity: 'error', what, remedy: `Follow ${RUNBOOK}.` }));
  findings.push(...reportObservedProblems(facts));
  const risk = describeBackupKeyRisk(spec, deployment);
  if (risk !== undefined) findings.push({ severity: 'warning', ...risk });
  const what = describeOwnRegionRisk(diskBackupOf(spec), facts.region);
  if (what !== undefined)
    findings.push({ severity: 'warning', what, remedy: 'Edit swarm.yaml, and run `npx cdk deploy`.' });
  return findings.map((finding) => ({ check: 'backups', ...finding }));
}

function reportObservedProblems(facts: DoctorFacts): readonly BackupFinding[] {
  const { diskBackups, overview } = facts;
  if (!diskBackups.seen) {
    return overview.volumes.length === 0
      ? []
      : [reportUnknownBackups(`the disks' backups are unknown (${diskBackups.reason})`)];
  }
  const { here, copies } = diskBackups.value;
  const dailies = { ...here, backups: here.backups?.filter(({ kind }) => kind === 'daily') };
  return [
    ...reportUnrestoredVolumes(facts, here),
    ...reportUnansweredRegions(diskBackups.value),
    ...reportTooManyCopies(facts, here),
    ...reportNotYetProtected(facts, diskBackups.value),
    ...reportMissingCopies(facts, diskBackups.value),
    ...reportMissingLocks(facts, dailies),
    ...(copies === undefined ? [] : reportMissingLocks(facts, copies)),
    ...reportAbandonedBackups(facts, diskBackups.value),
  ];
}

function reportUnrestoredVolumes({ overview }: DoctorFacts, { backups = [] }: RegionBackups): readonly BackupFinding[] {
  const withDisks = [...overview.volumes.map(({ name }) => name), ...overview.spareDisks.map(({ volume }) => volume)];
  const volumes = findUnrestoredVolumes(backups, withDisks);
  if (volumes.length === 0) return [];
  const { what, remedy } = describeUnrestored(volumes);
  const orDelete = "If you don't need the data of a volume, run `everswarm volumes delete NAME`.";
  return [{ severity: 'warning', what, remedy: `${remedy} ${orDelete}` }];
}

function reportUnansweredRegions({ here, copies }: DiskBackups): readonly BackupFinding[] {
  if (copies?.deniedTo !== 'account') return unknownsInWords({ here, copies }).map(reportUnknownBackups);
  const denied = describeDeniedRegion(copies.region, copies.unknown ?? 'denied');
  return [...unknownsInWords({ here }).map(reportUnknownBackups), { severity: 'error', ...denied }];
}

function reportTooManyCopies({ cluster, overview }: DoctorFacts, { region }: RegionBackups): readonly BackupFinding[] {
  const diskCount = overview.volumes.filter(({ diskId }) => diskId !== undefined).length;
  const risk = findTooManyCopies(diskBackupOf(cluster.committed.spec), region, diskCount);
  return risk === undefined ? [] : [{ severity: 'warning', ...risk }];
}

/**
 * Warns of volumes that have no locked or copied backup yet. A team that has just set `lock` or `copyTo` in
 * `swarm.yaml` would otherwise feel safe too early.
 */
function reportNotYetProtected({ cluster, overview }: DoctorFacts, backups: DiskBackups): readonly BackupFinding[] {
  const waiting = overview.volumes.filter(
    ({ name, diskId, backupTroubles }) =>
      diskId !== undefined && backupTroubles.length === 0 && isAwaitingProtection(cluster, backups, name),
  );
  const upcoming = describeFirstProtection(diskBackupOf(cluster.committed.spec), backups.here.region, cluster.now);
  if (upcoming === undefined || waiting.length === 0) return [];
  const what = `not protected yet, because no backup is ${upcoming.missing}: ${shortList(waiting.map(({ name }) => name))}`;
  const advice = '`everswarm volumes backup` neither locks nor copies. Until then, keep a dump outside AWS.';
  const remedy = `${upcoming.due} ${advice}`;
  return [{ severity: 'warning', what, remedy }];
}

/**
 * Whether a volume has no locked or copied backup only because its next scheduled backup is still to come. Only
 * scheduled backups are locked against deletion or copied to another Region.
 */
function isAwaitingProtection({ committed }: Cluster, backups: DiskBackups, volume: string): boolean {
  const { daily, lockedUntil, copy } = summarizeBackups(backups, volume);
  if (lockedUntil !== undefined || copy?.takenAt !== undefined) return false;
  if (daily === undefined) return true;
  // The volume has a scheduled backup. If `swarm.yaml` asks for locks, the controller locks that backup within the
  // hour, so no new backup is needed. If it asks only for copies and the backup is older than the current `swarm.yaml`,
  // the volume must wait, because AWS copies only new backups.
  return (
    diskBackupOf(committed.spec)?.lock === undefined && copy?.unknown === undefined && daily < committed.committedAt
  );
}

function reportUnknownBackups(what: string): BackupFinding {
  const remedy =
    'Try again later. You need ec2:DescribeSnapshots and ec2:DescribeLockedSnapshots in that Region. ' +
    'If the whole account may not use that Region, remove `copyTo`, because a refused copy can stop all backups.';
  return { severity: 'warning', what, remedy };
}

/**
 * Reports volumes whose backups have no copy in the Region that `copyTo` names. Volumes that the controller or
 * `reportNotYetProtected` reports already are left out.
 */
function reportMissingCopies({ cluster, overview }: DoctorFacts, backups: DiskBackups): readonly BackupFinding[] {
  const upcoming = describeFirstProtection(diskBackupOf(cluster.committed.spec), backups.here.region, cluster.now);
  if (backups.copies?.backups === undefined || upcoming === undefined) return [];
  const missing = overview.volumes
    .filter(({ diskId, backupTroubles }) => diskId !== undefined && backupTroubles.every(({ kind }) => kind !== 'copy'))
    .filter(({ name }) => !isAwaitingProtection(cluster, backups, name))
    .map(({ name }) => ({ name, ...summarizeBackups(backups, name) }))
    .filter(({ copy }) => copy?.takenAt === undefined);
  if (missing.length === 0) return [];
  return [
    {
      severity: 'warning',
      what: `${backups.copies.region} has no copy of ${shortList(missing.map(({ name }) => name))}`,
      remedy: `AWS copies only scheduled backups. ${upcoming.due} If no copy comes, follow ${RUNBOOK}.`,
    },
  ];
}

function reportMissingLocks(
  { cluster, overview }: DoctorFacts,
  regionBackups: RegionBackups,
): readonly BackupFinding[] {
  const declared = diskBackupOf(cluster.committed.spec);
  if (declared === undefined || regionBackups.unknown !== undefined) return [];
  const unlocked = findMissingLocks(regionBackups.backups ?? [], declared, cluster.now)
    .map(({ backup }) => backup)
    .filter(({ volume }) => overview.volumes.some(({ name }) => name === volume));
  if (unlocked.length === 0) return [];
  return [
    {
      severity: unlocked.some(({ takenAt }) => cluster.now - takenAt > LOCKED_WITHIN) ? 'warning' : 'note',
      what: `not locked in ${regionBackups.region}: ${shortList(unlocked.map(({ id, volume }) => `${id} of ${volume}`))}`,
      remedy: `The controller locks new backups once an hour. If no lock comes, follow ${RUNBOOK}.`,
    },
  ];
}

/** Reports the backups that AWS will never delete. Every ID is named, because a person must delete each backup. */
function reportAbandonedBackups({ cluster }: DoctorFacts, backups: DiskBackups): readonly BackupFinding[] {
  const byCause = Map.groupBy(
    findAbandonedBackups(backups, cluster),
    ({ volume, region, why }) => `of ${volume} in ${region}, because ${why}`,
  );
  return [...byCause].map(([cause, snapshots]) => {
    const lastLock = Math.max(...snapshots.map(({ lockedUntil = 0 }) => lockedUntil));
    const when = lastLock > cluster.now ? ` after ${momentInWords(lastLock)}` : '';
    const ids = snapshots.map(({ id }) => id).join(', ');
    const command = `aws ec2 delete-snapshot --region ${snapshots[0]?.region} --snapshot-id BACKUP`;
    return {
      severity: 'warning',
      what: `AWS will never delete ${counted(snapshots.length, 'backup')} ${cause}: ${ids}`,
      remedy: `Each costs money. Delete those that you don't need${when}: \`${command}\`.`,
    };
  });
}
