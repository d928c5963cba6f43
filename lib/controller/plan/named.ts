import { shortList } from '../../base/text/few.ts';

/** A message names this many machine ids and counts the rest. */
const MAX_NAMED_IDS = 3;

/** Formats ids for a message: `i-1, i-2, i-3 and 997 more`. */
export function formatIds(ids: readonly string[]): string {
  return shortList(ids, MAX_NAMED_IDS);
}

/** The ids with their verb: `i-1 is`, `i-1, i-2 are`. */
export function formatIdsWithVerb(ids: readonly string[]): string {
  return `${formatIds(ids)} ${ids.length === 1 ? 'is' : 'are'}`;
}
