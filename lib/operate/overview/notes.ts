import { shortList } from '../../base/text/few.ts';
import type { HeldRule } from '../../cluster/held-rules.ts';
import { describeWait } from '../../cluster/waits/waits.ts';
import type { Action, Plan } from '../../controller/plan/action.ts';
import { describeAction, isBookkeeping, namesOf } from '../../controller/plan/action-table.ts';
import { subjectInWords } from '../preview/next-actions.ts';

/**
 * One line about what the controller does, postpones as unsafe (`held`) or waits for, e.g. `waiting for i-1 to boot`.
 */
export interface PlanNote {
  readonly kind: 'doing' | 'held' | 'waiting';
  readonly text: string;
  /** The text without its general advice, for a view that shows the advice elsewhere. @default the whole text */
  readonly summary?: string;
}

export interface NoteWithSubject extends PlanNote {
  readonly subject: string;
}

/**
 * The lines about what the controller plans, which can be looked up by the machine, group or volume that they are
 * about.
 */
export interface PlanNotes {
  /**
   * Returns the notes on what the controller does, postpones or waits for with one machine, group or volume. Its
   * actions come first. If several actions have the same reason, only the last is returned, because it says the most.
   * @param names all names of that one subject, such as a machine's IP address and its instance ID
   * @param summaries short texts for the `summary` of notes about postponed actions, by the safety rule that postpones
   * them
   */
  about(
    names: readonly string[],
    summaries?: { readonly [Rule in HeldRule]?: string | undefined },
  ): readonly PlanNote[];
  /**
   * Returns the notes that no earlier call of `about` has asked for. Call it last, to get the notes that belong to none
   * of the machines, groups and volumes that are shown.
   */
  elsewhere(): readonly NoteWithSubject[];
}

interface Entry extends PlanNote {
  /** The safety rule by which the controller postpones (holds) an action, if the note is about such an action. */
  readonly rule?: HeldRule;
  readonly reason: string;
  readonly subjects: readonly string[];
  /**
   * What the note is about, as one text for people. It is shown with notes that belong to no listed machine, group or
   * volume.
   */
  readonly subject: string;
}

export function collectPlanNotes(plan: Plan): PlanNotes {
  const entries: readonly Entry[] = [
    ...plan.actions.filter((action) => !isBookkeeping(action)).map(toActionEntry),
    ...plan.held.map(({ rule, subject, reason }) => ({
      kind: 'held' as const,
      rule,
      reason,
      text: `${rule}: ${reason}`,
      subjects: [subject],
      subject,
    })),
    ...plan.waiting.map((wait) => ({
      kind: 'waiting' as const,
      reason: wait.what,
      text: describeWait(wait),
      subjects: [wait.subject],
      subject: wait.subject,
    })),
  ];
  const bySubject = new Map<string, Entry[]>();
  for (const entry of entries) {
    for (const subject of entry.subjects) {
      const subjectEntries = bySubject.get(subject);
      if (subjectEntries === undefined) bySubject.set(subject, [entry]);
      else subjectEntries.push(entry);
    }
  }
  const returned = new Set<Entry>();
  return {
    about(names, summaries = {}) {
      const matching = [...new Set(names.flatMap((name) => bySubject.get(name) ?? []))];
      for (const entry of matching) returned.add(entry);
      const isLast = ({ kind, reason }: Entry, index: number) =>
        kind !== 'doing' ||
        !matching.slice(index + 1).some((later) => later.kind === 'doing' && later.reason === reason);
      return matching.filter(isLast).map(({ kind, text, rule }) => {
        const summary = rule && summaries[rule];
        return { kind, text, ...(summary && { summary: `${rule}: ${summary}` }) };
      });
    },
    elsewhere: () =>
      entries.filter((entry) => !returned.has(entry)).map(({ kind, text, subject }) => ({ kind, text, subject })),
  };
}

function toActionEntry(action: Action): Entry {
  const { reason } = action;
  const subjects = namesOf(action);
  const subject = subjects.length > 1 ? shortList(subjects) : subjectInWords(action);
  return { kind: 'doing', reason, text: `${describeAction(action)}: ${reason}`, subjects, subject };
}
