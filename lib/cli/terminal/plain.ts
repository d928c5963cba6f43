/** The keys in a command's result whose numbers are timestamps, which `-o json` and `-o yaml` print as ISO 8601. */
const TIME_KEYS: ReadonlySet<string> = new Set([
  'at',
  'since',
  'until',
  'launchedAt',
  'committedAt',
  'requestedAt',
  'resumedAt',
  'writtenAt',
  'notWholeSince',
  'restartedAt',
  'certificateEnds',
  'createdAt',
  'backedUpAt',
]);

/** Converts a result for `-o json` and `-o yaml`: plain values only, times as ISO 8601. */
export function plainData(value: unknown, hide = (text: string) => text): unknown {
  return JSON.parse(
    JSON.stringify(value, (key, fieldValue: unknown) => {
      if (typeof fieldValue === 'string') return hide(fieldValue);
      return typeof fieldValue === 'number' && TIME_KEYS.has(key) ? new Date(fieldValue).toISOString() : fieldValue;
    }) ?? 'null',
  );
}
