/** What the check `backups` finds about the locks and the copies of the disks' backups. */

import { shortList } from '../../../base/text/few.ts';
import { counted, momentInWords } from '../../../base/text/words.ts';
import {
  abandonedBackups,
  type DiskBackups,
  missingLocks,
  type RegionBackups,
  summarize,
} from '../../../cluster/disks/backups.ts';
import { keyRisk } from '../../../spec/settings/backup-risks.ts';
import { ownRegionRisk } from '../../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import { observedProtection, protectionsInWords, unknownsInWords } from '../../disks/backup-protection.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

type BackupFinding = Omit<Finding, 'check'>;

const RUNBOOK = '`everswarm docs backups-old`';
/** A backup needs time to complete, and the controller looks once an hour. */
const LOCKED_WITHIN = 2 * 3_600_000;

/** How old the volumes' backups are, whether they are locked, and where their copies are. */
export function protectionDetails({ cluster, overview, diskBackups }: DoctorFacts): readonly string[] {
  if (!diskBackups.seen) return protectionsInWords(overview.volumes, cluster.now);
  const complete = diskBackups.value.here.backups?.filter(({ state }) => state === 'completed');
  const volumes = overview.volumes.map(({ name }) => ({
    name,
    backedUpAt: complete?.find(({ volume }) => volume === name)?.takenAt,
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
  findings.push(...observedFindings(facts));
  const risk = keyRisk(spec, deployment);
  if (risk !== undefined) findings.push({ severity: 'warning', ...risk });
  const what = ownRegionRisk(diskBackupOf(spec), facts.region);
  if (what !== undefined)
    findings.push({ severity: 'warning', what, remedy: 'Edit swarm.yaml, and run `npx cdk deploy`.' });
  return findings.map((finding) => ({ check: 'backups', ...finding }));
}

function observedFindings(facts: DoctorFacts): readonly BackupFinding[] {
  const { diskBackups, overview } = facts;
  if (!diskBackups.seen) {
    return overview.volumes.length === 0
      ? []
      : [unknownFinding(`the disks' backups are unknown (${diskBackups.reason})`)];
  }
  const { here, copies } = diskBackups.value;
  const dailies = { ...here, backups: here.backups?.filter(({ kind }) => kind === 'daily') };
  return [
    ...unknownsInWords(diskBackups.value).map(unknownFinding),
    ...missingCopies(facts, diskBackups.value),
    ...unlockedIn(facts, dailies),
    ...(copies === undefined ? [] : unlockedIn(facts, copies)),
    ...abandoned(facts, diskBackups.value),
  ];
}

function unknownFinding(what: string): BackupFinding {
  const remedy = 'Try again later. You need ec2:DescribeSnapshots and ec2:DescribeLockedSnapshots in that Region.';
  return { severity: 'warning', what, remedy };
}

/** Leaves out the volumes that the controller reports already. */
function missingCopies({ overview }: DoctorFacts, backups: DiskBackups): readonly BackupFinding[] {
  if (backups.copies?.backups === undefined) return [];
  const missing = overview.volumes
    .filter(({ diskId, backupTroubles }) => diskId !== undefined && backupTroubles.every(({ kind }) => kind !== 'copy'))
    .map(({ name }) => ({ name, ...summarize(backups, name) }))
    .filter(({ copy }) => copy?.takenAt === undefined);
  if (missing.length === 0) return [];
  return [
    {
      severity: missing.some(({ daily }) => daily !== undefined) ? 'warning' : 'note',
      what: `${backups.copies.region} has no copy of ${shortList(missing.map(({ name }) => name))}`,
      remedy: `AWS copies the next daily backup. If no copy comes, follow ${RUNBOOK}.`,
    },
  ];
}

function unlockedIn({ cluster, overview }: DoctorFacts, found: RegionBackups): readonly BackupFinding[] {
  const declared = diskBackupOf(cluster.committed.spec);
  if (declared === undefined || found.unknown !== undefined) return [];
  const unlocked = missingLocks(found.backups ?? [], declared, cluster.now)
    .map(({ backup }) => backup)
    .filter(({ volume }) => overview.volumes.some(({ name }) => name === volume));
  if (unlocked.length === 0) return [];
  return [
    {
      severity: unlocked.some(({ takenAt }) => cluster.now - takenAt > LOCKED_WITHIN) ? 'warning' : 'note',
      what: `not locked in ${found.region}: ${shortList(unlocked.map(({ id, volume }) => `${id} of ${volume}`))}`,
      remedy: `The controller locks new backups once an hour. If no lock comes, follow ${RUNBOOK}.`,
    },
  ];
}

/** Names every id, because a person must delete each. */
function abandoned({ cluster }: DoctorFacts, backups: DiskBackups): readonly BackupFinding[] {
  const byCause = Map.groupBy(
    abandonedBackups(backups, cluster),
    ({ volume, region, why }) => `of ${volume} in ${region}, because ${why}`,
  );
  return [...byCause].map(([cause, some]) => {
    const lastLock = Math.max(...some.map(({ lockedUntil = 0 }) => lockedUntil));
    const when = lastLock > cluster.now ? ` after ${momentInWords(lastLock)}` : '';
    const command = `aws ec2 delete-snapshot --region ${some[0]?.region} --snapshot-id BACKUP`;
    return {
      severity: 'warning',
      what: `AWS will never delete ${counted(some.length, 'backup')} ${cause}: ${some.map(({ id }) => id).join(', ')}`,
      remedy: `Each costs money. Delete those that you don't need${when}: \`${command}\`.`,
    };
  });
}
