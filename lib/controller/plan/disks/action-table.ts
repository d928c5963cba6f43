import { volumeSubject } from '../../../cluster/disks/disks.ts';
import type { ActionTraits } from '../action-table.ts';
import type { DiskAction, DiskAttempt } from './actions.ts';

type Traits = { readonly [K in DiskAction['kind']]: ActionTraits<Extract<DiskAction, { readonly kind: K }>> };

const subjectOf = ({ record }: Pick<DiskAttempt, 'record'>): string => volumeSubject(record.volume);
const ofAttempts = ({ attempts }: { readonly attempts: readonly DiskAttempt[] }) => attempts.map(subjectOf);
const ofVolume = ({ volume }: { readonly volume: string }) => [volumeSubject(volume)];

function step(words: string): ActionTraits<{ readonly attempt: DiskAttempt }> {
  return { words, effect: 'change', subjects: ({ attempt }) => [subjectOf(attempt)] };
}

/** The actions on the disks of services. */
export const DISK_ACTIONS: Traits = {
  allowDisk: step('look for its backups'),
  createDisk: step('create its disk'),
  attachDisk: step('attach its disk'),
  growDisk: step('grow its disk'),
  freeDisk: step('detach its disk'),
  snapshotDisk: step('take a snapshot of its disk'),
  snapshotFailedDisk: step('take a snapshot of its failed disk'),
  unmountDisk: step('unmount its disk'),
  fillDisk: step('copy its data to its disk'),
  markDisk: step('tag its disk'),
  recordDisk: { words: 'record its state', effect: 'note', subjects: (action) => [subjectOf(action)] },
  forgetDisk: { words: 'record that it has no disk', effect: 'note', subjects: ofVolume },
  closeDiskOrder: { words: 'record that its order is done', effect: 'note', subjects: ofVolume },
  reserveVolumes: { words: 'tell every machine whether it has a disk', effect: 'change', subjects: ofAttempts },
  linkDisks: { words: 'offer its disk to Docker', effect: 'change', subjects: ofAttempts },
  labelDisks: {
    words: 'tell the Swarm where its disk is',
    effect: 'change',
    subjects: ({ labels }) => [...new Set(labels.flatMap(ofVolume))],
    lane: () => 'labels of disks',
  },
};
