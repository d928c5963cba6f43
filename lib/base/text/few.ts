/** How many names a long list shows before it counts the others. */
const NAMED = 3;

/**
 * Shortens a long list for people: `i-1, i-2, i-3 and 47 more`.
 * @param maxNames the longest list that stays whole. It is four by default, because a single extra name usually takes
 * less space than "and 1 more"
 */
export function shortList(names: readonly string[], maxNames = NAMED + 1): string {
  if (names.length <= maxNames) return names.join(', ');
  return `${names.slice(0, NAMED).join(', ')} and ${names.length - NAMED} more`;
}
