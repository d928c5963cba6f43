/** Diagnoses problems with the disks of services, and with backups. */

import { VOLUME_LABELS } from '../../base/names.ts';
import { bytesInWords } from '../../base/text/bytes.ts';
import { shortList } from '../../base/text/few.ts';
import { counted, formatAge } from '../../base/text/words.ts';
import { findOverdueDiskBackups, findOverdueStateBackups } from '../backups.ts';
import type { Cluster } from '../cluster.ts';
import { type Disk, volumeSubject } from '../disks/disks.ts';
import { filesLeft, isAlmostFull, percentUsed } from '../disks/fullness.ts';
import { judgeDiskOffer } from '../disks/offer.ts';
import { formatStackOperand } from '../services/stack-of-service.ts';
import {
  type DiagnosisFacts,
  type FindingSource,
  findVolumeUsers,
  listVolumeSymptoms,
  type PossibleFinding,
} from './facts.ts';
import { askToRun, leaveToController, SYMPTOM, toSentence } from './finding.ts';

function nameUsers(cluster: Cluster, volume: string): string {
  return shortList(findVolumeUsers(cluster, [volume])) || 'the services that use the volume';
}

/**
 * True if the EBS disk with a volume's data has failed, or EC2 no longer lists it. EC2 lists a new disk late, so this
 * is only true once the controller has stopped waiting for the disk and reports that it is stuck.
 */
function isDiskMissing({ held }: DiagnosisFacts, { volume, record, seen, order }: Disk): boolean {
  const isHeld = held.some(({ rule, subject }) => rule === 'disk' && subject === volumeSubject(volume));
  return isHeld && order === undefined && record.state === 'used' && (seen === undefined || seen.state === 'error');
}

export const findMissingDisks: FindingSource = (facts) =>
  facts.cluster.disks
    .filter((disk) => isDiskMissing(facts, disk))
    .map(({ volume, record, seen }) => {
      const state = seen === undefined ? 'is no longer listed by EC2' : 'has failed, according to EC2';
      const first = seen === undefined ? 'If the disk has only lost its tags, restore the tags. Otherwise run' : 'Run';
      const hold = SYMPTOM.hold('disk', volumeSubject(volume));
      return {
        kind: 'volume-disk-missing',
        subject: volume,
        severity: 'error',
        cause: `The disk ${record.diskId} of the volume ${volume} ${state}.`,
        effect: `The controller never replaces data with an empty disk, so ${nameUsers(facts.cluster, volume)} cannot run.`,
        nextStep: askToRun(
          `everswarm volumes restore ${volume}`,
          (command) => `${first} ${command}, which creates a disk from the newest backup.`,
        ),
        symptoms: [...listVolumeSymptoms(facts, [volume]), hold, SYMPTOM.alarm('volume-waiting')],
      };
    });

/** Reports a disk that is not mounted yet, but only while a service is in trouble because of it. */
export const findAwaitedDisks: FindingSource = (facts) =>
  facts.cluster.disks.flatMap((disk): readonly PossibleFinding[] => {
    const { cluster, services, held } = facts;
    const { volume } = disk;
    const users = findVolumeUsers(cluster, [volume]).filter((user) => services.some(({ name }) => name === user));
    if (users.length === 0 || judgeDiskOffer(cluster, disk) !== 'missing') return [];
    const hold = held.find(({ rule, subject }) => rule === 'disk' && subject === volumeSubject(volume));
    const follow = askToRun('everswarm docs held-disk', (command) => `Follow ${command}.`);
    return [
      {
        kind: 'disk-held',
        about: SYMPTOM.volume(volume),
        subject: volume,
        severity: hold === undefined ? 'warning' : 'error',
        cause: `The disk of the volume ${volume} is not mounted${hold === undefined ? ' yet' : ''}.`,
        detail: hold && toSentence(hold.reason),
        effect: `Without that disk, ${shortList(users)} cannot start.`,
        nextStep: hold === undefined ? leaveToController('is preparing the disk') : follow,
        symptoms: [
          ...listVolumeSymptoms(facts, [volume]),
          SYMPTOM.hold('disk', volumeSubject(volume)),
          SYMPTOM.alarm('volume-waiting'),
        ],
      },
    ];
  });

/** Names the stack, because a mail's reader may have several. */
function formatDeployCommand(cluster: Cluster, volume: string): string {
  const [user = ''] = findVolumeUsers(cluster, [volume]);
  return `everswarm deploy ${formatStackOperand(user)}`;
}

/** How full a volume's disk must be, in percent, to count as the cause when a service that uses the volume fails. */
const FULL_PERCENT = 99;

export const findFullVolumes: FindingSource = (facts) =>
  facts.cluster.disks.filter(isAlmostFull).map((disk) => {
    const { volume } = disk;
    const percent = percentUsed(disk) ?? 0;
    const files = filesLeft(disk);
    const state =
      files === undefined
        ? `is ${percent} % full, ${bytesInWords(disk.link?.use?.freeBytes ?? 0)} left`
        : `has used ${percent} % of its inodes, with room for ${counted(files, 'more file')}`;
    const diskSymptoms = [SYMPTOM.alarm('disk-full'), SYMPTOM.hold('inodes', volumeSubject(volume))];
    const raise = `Raise the volume's label \`${VOLUME_LABELS.size}\` in your Compose file`;
    return {
      kind: 'volume-full',
      subject: volume,
      severity: 'error',
      cause: `The disk of the volume ${volume} ${state}.`,
      effect: `On a full disk, ${nameUsers(facts.cluster, volume)} cannot write any data.`,
      nextStep: askToRun(
        formatDeployCommand(facts.cluster, volume),
        (command) => `${raise}, and run ${command}. The disk grows without a restart.`,
      ),
      symptoms: percent >= FULL_PERCENT ? [...diskSymptoms, ...listVolumeSymptoms(facts, [volume])] : diskSymptoms,
    };
  });

export const findOverdueBackups: FindingSource = ({ cluster }) =>
  [
    ...findOverdueDiskBackups(cluster).map((late) => ({
      ...late,
      subject: late.volume,
      name: `The volume ${late.volume}`,
    })),
    ...findOverdueStateBackups(cluster).map((late) => ({
      ...late,
      subject: late.logicalId,
      name: `The EBS volume of the machine ${late.logicalId}`,
    })),
  ].map(({ subject, name, every, newest }) => {
    const backupState =
      newest === undefined ? 'it has no backup yet' : `its newest backup is ${formatAge(cluster.now - newest)} old`;
    return {
      kind: 'backup-overdue',
      subject,
      severity: 'error',
      cause: `${name} should get a backup every ${every}, but ${backupState}.`,
      effect: 'If the disk fails now, you lose everything that was written since the last backup.',
      nextStep: askToRun(
        'everswarm docs backups-old',
        (command) => `The backup policy in Data Lifecycle Manager may be disabled or deleted. Follow ${command}.`,
      ),
      symptoms: [SYMPTOM.alarm('backups-old')],
    };
  });
