import type { ActionKind, ActionOf } from '../action.ts';
import type { ActionTraits } from '../action-table.ts';

/**
 * The queue (lane) in which the actions that replace a cluster's only manager run in order, as they write one record.
 */
const OUTAGE = 'the only manager';
const KEY = 'the key for EBS';

/**
 * Describes the kinds of action that belong to rollouts of new machine configurations and AMIs: their text for people,
 * their effect, and what they concern. These entries are part of `ACTIONS` in `../action-table.ts`.
 */
export const ROLLOUT_ACTIONS = {
  settleRollout: {
    words: 'record that its configuration works',
    effect: 'note',
    subjects: ({ record }) => [record.group],
  },
  pauseRollout: {
    words: 'pause the rollout',
    effect: 'change',
    subjects: ({ record }) => [record.group],
    names: () => [],
  },
  rollBack: {
    words: 'roll back to the last good configuration',
    effect: 'change',
    subjects: ({ group }) => [group],
    names: () => [],
  },
  refreshImage: {
    words: 'look for a newer image',
    effect: 'change',
    subjects: ({ group }) => [group],
    names: () => [],
  },
  recordTrial: { words: 'record the trial of its new AMI', effect: 'note', subjects: ({ group }) => [group] },
  tryKey: { words: 'launch an empty instance that tries the key', effect: 'change', subjects: () => [KEY] },
  endKeyTrial: { words: 'terminate the instance that tried the key', effect: 'change', subjects: () => [KEY] },
  prepareOutage: {
    words: 'check the launch and take a snapshot',
    effect: 'change',
    subjects: ({ outage }) => [outage.logicalId],
    lane: () => OUTAGE,
  },
  recordOutage: {
    words: 'check its new machine again',
    effect: 'note',
    subjects: ({ outage }) => [outage.logicalId],
    lane: () => OUTAGE,
  },
  closeOutage: { words: 'record that its replacement is over', effect: 'note', subjects: () => [OUTAGE] },
} satisfies { readonly [K in ActionKind]?: ActionTraits<ActionOf<K>> };
