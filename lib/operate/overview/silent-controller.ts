/**
 * Milliseconds without a report after which the controller counts as silent. It runs every minute and reports at least
 * every five.
 */
export const SILENT_AFTER_MS = 7 * 60_000;
