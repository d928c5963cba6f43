/** States that a person has asked for. Each gets one calm line, and the views leave out what follows from it. */

import { shortList } from '../../base/text/few.ts';
import { toSentence } from '../../cluster/diagnosis/finding.ts';
import type { Held } from '../../controller/plan/action.ts';
import type { PlanNote } from './notes.ts';
import type { ClusterOverview, GroupOverview } from './overview.ts';

export function waitsForWindow({ rule }: Pick<Held, 'rule'>): boolean {
  return rule === 'window';
}

export function isClusterStopped({ findings }: Pick<ClusterOverview, 'findings'>): boolean {
  return findings.some(({ kind }) => kind === 'cluster-stopped');
}

export function describeRequestedStates({ services: { scaledToZero = [] }, held }: ClusterOverview): readonly string[] {
  const scaled = `${shortList(scaledToZero)} ${scaledToZero.length === 1 ? 'is' : 'are'} scaled to 0.`;
  const [waiting] = held.filter(waitsForWindow);
  return [
    ...(scaledToZero.length === 0 ? [] : [scaled]),
    ...(waiting === undefined ? [] : [toSentence(waiting.reason)]),
  ];
}

/**
 * Returns the overview as people see it: without the details that only repeat that a change waits for its window.
 * `-o json` has the complete overview.
 */
export function withoutScheduledChanges(overview: ClusterOverview): ClusterOverview {
  const scheduled = overview.held.filter(waitsForWindow);
  const isNews = ({ text }: PlanNote) => !scheduled.some(({ reason }) => text.endsWith(reason));
  const groups = overview.groups.map((group): GroupOverview => {
    const { rollout, notes, machines } = group;
    const allNotes = [...notes, ...machines.flatMap((machine) => machine.notes)];
    const onlyWaits = allNotes.length > 0 && !allNotes.some(isNews) && rollout.phase === 'progressing';
    return {
      ...group,
      rollout: onlyWaits ? { ...rollout, phase: 'done' } : rollout,
      notes: notes.filter(isNews),
      machines: machines.map((machine) => ({ ...machine, notes: machine.notes.filter(isNews) })),
    };
  });
  const held = overview.held.filter((hold) => !waitsForWindow(hold));
  return { ...overview, groups, held, elsewhere: overview.elsewhere.filter(isNews) };
}
