import { shortList } from '../../../base/text/few.ts';
import { SYMPTOM } from '../../../cluster/diagnosis/finding.ts';
import {
  adviseOnLocalData,
  describeLocalVolume,
  surveyLocalData,
  UNKNOWN_LOCAL_DATA,
} from '../../../cluster/disks/local-data.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import { unusedInWords, unusedPriceInWords } from '../../disks/in-words.ts';
import type { VolumeOverview } from '../../disks/volume-overview.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

/**
 * Reports services' volumes whose EBS disk isn't ready, local volumes without such a disk, and unused disks, for
 * `everswarm doctor`'s check `disks`.
 */
export function diskFindings({ cluster, overview }: DoctorFacts): readonly Finding[] {
  const { volumes, spareDisks } = overview;
  const findings = volumes.flatMap(reportUnreadyDisk);
  const local = surveyLocalData(cluster);
  for (const localVolume of local.volumes) {
    const what = `${describeLocalVolume(localVolume)}${localVolume.isGlobal ? '' : '; it has no disk that outlives a machine'}`;
    findings.push({
      severity: localVolume.isGlobal ? 'note' : 'warning',
      what,
      remedy: adviseOnLocalData([localVolume]),
    });
  }
  // An incomplete list of local volumes is reported only if the Swarm has a quorum. Without one, the list is always
  // incomplete, and the check `quorum` says why.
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

/**
 * Reports a volume's disk that isn't ready, or that the controller can't provide (state `held`). Full, failing and
 * missing disks are reported by the cluster's diagnosis instead.
 */
function reportUnreadyDisk({ name, state, notes, failingService }: VolumeOverview): Omit<Finding, 'check'>[] {
  const symptom = SYMPTOM.volume(name);
  const findNoteText = (kind: string) => notes.find((note) => note.kind === kind)?.text;
  if (state === 'held') {
    const what = `the controller can't provide the disk of ${name} (${findNoteText('held')})`;
    return [{ severity: 'error', symptom, what, remedy: 'Follow `everswarm docs held-disk`.' }];
  }
  if (state !== 'waiting') return [];
  if (failingService !== undefined) {
    const what = `the disk of ${name} is not mounted, and ${failingService} can't start`;
    const remedy = `\`everswarm ps ${failingService}\` shows whether the service or the disk is the cause.`;
    return [{ severity: 'warning', symptom, what, remedy }];
  }
  const what = `the disk of ${name} is not ready: ${findNoteText('waiting') ?? 'waiting for the controller'}`;
  const remedy = `The services that use ${name} start when its disk is ready. See \`everswarm volumes\`.`;
  return [{ severity: 'warning', symptom, what, remedy }];
}

/** Reports services' volumes that get no backups or have none yet, for `everswarm doctor`'s check `backups`. */
export function diskBackupFindings({ cluster, overview }: DoctorFacts): readonly Finding[] {
  const backup = diskBackupOf(cluster.committed.spec);
  const findings: Omit<Finding, 'check'>[] = [];
  const withDisks = overview.volumes.filter(({ diskId }) => diskId !== undefined);
  const withoutFirstBackup = withDisks.filter(
    ({ backedUpAt, isBackupOverdue }) => backedUpAt === undefined && !isBackupOverdue,
  );
  const names = (volumes: readonly VolumeOverview[]) => shortList(volumes.map(({ name }) => name));
  if (backup === undefined && withDisks.length > 0) {
    const remedy = 'To get backups, remove `volumes: { backup: none }` from swarm.yaml, and run `npx cdk deploy`.';
    findings.push({ severity: 'warning', what: `these volumes get no backups: ${names(withDisks)}`, remedy });
  } else if (withoutFirstBackup.length > 0) {
    const interval = backup?.hourly === undefined ? backup?.every : 'hour';
    const schedule = `AWS takes a backup every ${interval}, counted from midnight UTC`;
    const remedy = `${schedule}. To take a backup now, run \`everswarm volumes backup NAME\`.`;
    findings.push({ severity: 'note', what: `these volumes have no backup yet: ${names(withoutFirstBackup)}`, remedy });
  }
  const local = surveyLocalData(cluster).volumes.flatMap(({ volume, isGlobal }) => (isGlobal ? [] : [volume]));
  if (local.length > 0) {
    const what = `these local volumes have no backups of their own: ${shortList(local)}`;
    findings.push({
      severity: 'warning',
      what,
      remedy: 'Only a volume with a disk gets backups. `everswarm volumes keep NAME` moves a local volume to a disk.',
    });
  }
  return findings.map((finding) => ({ check: 'backups', ...finding }));
}
