import { VOLUME_LABELS } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { isVolumeSubject } from '../../../cluster/disks/disks.ts';
import {
  localDataOf,
  localDataRemedy,
  localVolumeInWords,
  UNKNOWN_LOCAL_DATA,
} from '../../../cluster/disks/local-data.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import { fullInWords, overdueInWords, unusedInWords, unusedPriceInWords } from '../../disks/in-words.ts';
import type { VolumeOverview } from '../../disks/volume-overview.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

/** What the check `disks` finds about the services' volumes, and about failing disks of machines. */
export function diskFindings({ cluster, overview }: DoctorFacts): readonly Finding[] {
  const { volumes, spareDisks } = overview;
  const findings = volumes.flatMap(troublesOf);
  for (const { rule, subject, reason } of overview.held) {
    if (rule !== 'disk-fails' || isVolumeSubject(subject)) continue;
    findings.push({
      severity: 'error',
      what: `${subject}: ${reason}`,
      remedy: 'See `everswarm docs held-disk-fails`.',
    });
  }
  const local = localDataOf(cluster);
  for (const one of local.volumes) {
    const what = `${localVolumeInWords(one)}${one.isGlobal ? '' : '; it has no disk that outlives a machine'}`;
    findings.push({ severity: one.isGlobal ? 'note' : 'warning', what, remedy: localDataRemedy([one]) });
  }
  // Without a quorum, another check says more.
  if (!local.isComplete && cluster.swarm.kind === 'quorum') {
    findings.push({ severity: 'warning', what: UNKNOWN_LOCAL_DATA, remedy: 'See `everswarm docs limits disks`.' });
  }
  const unused = unusedInWords(volumes, spareDisks);
  if (unused !== undefined) {
    const price = unusedPriceInWords(volumes, spareDisks);
    const remedy = `That costs ${price}. \`everswarm volumes\` lists them for you to delete.`;
    findings.push({ severity: 'note', what: unused, remedy });
  }
  return findings.map((finding) => ({ check: 'disks', ...finding }));
}

function troublesOf(volume: VolumeOverview): Omit<Finding, 'check'>[] {
  const { name, state, notes } = volume;
  const findings: Omit<Finding, 'check'>[] = [];
  const said = (kind: string) => notes.find((note) => note.kind === kind)?.text;
  if (state === 'held') {
    const what = `${name} is held by the rule ${said('held')}`;
    findings.push({ severity: 'error', what, remedy: 'Follow `everswarm docs held-disk`.' });
  } else if (state === 'waiting') {
    const what = `${name} is ${said('waiting') ?? 'waiting for the controller'}`;
    findings.push({
      severity: 'warning',
      what,
      remedy: 'Its services start when the disk is there. See `everswarm volumes`.',
    });
  }
  const full = fullInWords(volume);
  if (full !== undefined) {
    const remedy = `Raise its label \`${VOLUME_LABELS.size}\`, and run \`everswarm deploy\`. That restarts nothing.`;
    findings.push({ severity: 'error', what: `the disk of ${name} is ${full}`, remedy });
  }
  return findings;
}

/** What the check `backups` finds about the services' volumes. */
export function diskBackupFindings({ cluster, overview }: DoctorFacts): readonly Finding[] {
  const backup = diskBackupOf(cluster.committed.spec);
  const findings = overview.volumes.flatMap((volume): Omit<Finding, 'check'>[] => {
    const overdue = overdueInWords(volume, cluster.now);
    if (overdue === undefined) return [];
    const what = `${volume.name} should be backed up every ${backup?.every}, but ${overdue}`;
    return [
      {
        severity: 'error',
        what,
        remedy: 'Its policy may be disabled or deleted. Follow `everswarm docs backups-old`.',
      },
    ];
  });
  const withDisks = overview.volumes.filter(({ diskId }) => diskId !== undefined);
  const young = withDisks.filter(({ backedUpAt, isBackupOverdue }) => backedUpAt === undefined && !isBackupOverdue);
  const names = (some: readonly VolumeOverview[]) => shortList(some.map(({ name }) => name));
  if (backup === undefined && withDisks.length > 0) {
    const remedy = 'The spec declares `volumes: { backup: none }`. To get backups, remove that, and run `cdk deploy`.';
    findings.push({ severity: 'warning', what: `these volumes get no backups: ${names(withDisks)}`, remedy });
  } else if (young.length > 0) {
    const remedy = `AWS takes one every ${backup?.hourly === undefined ? backup?.every : 'hour'}, counted from midnight UTC.`;
    findings.push({ severity: 'note', what: `no backup yet: ${names(young)}`, remedy });
  }
  const local = localDataOf(cluster).volumes.flatMap(({ volume, isGlobal }) => (isGlobal ? [] : [volume]));
  if (local.length > 0) {
    const what = `these local volumes have no backups of their own: ${shortList(local)}`;
    findings.push({
      severity: 'warning',
      what,
      remedy: 'A volume with a disk has them: `everswarm volumes keep NAME`.',
    });
  }
  return findings.map((finding) => ({ check: 'backups', ...finding }));
}
