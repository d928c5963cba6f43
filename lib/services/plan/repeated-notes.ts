/** A note appears in the plan that makes it true. Each deployment stores hashes of its notes for the next one. */

import type { Mask } from '../../base/text/mask.ts';
import { shortHash } from '../../base/text/text-hash.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import type { ReleaseMetadata } from '../swarm/about.ts';

/** A release's metadata is one label, which must stay small. Further notes are shown each time. */
const MAX_NOTES = 30;
const HASH_LENGTH = 8;

function hashNote(note: string, mask: Mask | undefined): string {
  return shortHash(mask?.hide(note) ?? note).slice(0, HASH_LENGTH);
}

function listLastingNotes({ notes, news = [] }: StackPlan): readonly string[] {
  return notes.filter((note) => !news.includes(note));
}

export function hashLastingNotes(plan: StackPlan, mask: Mask | undefined): Pick<ReleaseMetadata, 'notes'> {
  const notes = listLastingNotes(plan).slice(0, MAX_NOTES);
  return notes.length === 0 ? {} : { notes: notes.map((note) => hashNote(note, mask)) };
}

/** Lists the notes that the last deployment had too. After a failure there are none, because a note may explain it. */
export function listRepeatedNotes(plan: StackPlan, mask: Mask | undefined): readonly string[] {
  const last = plan.before.kept.find(({ about }) => about?.files !== undefined);
  const seen = last?.end === 'good' ? (last.about?.notes ?? []) : [];
  return listLastingNotes(plan).filter((note) => seen.includes(hashNote(note, mask)));
}
