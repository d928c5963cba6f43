import * as z from 'zod';
import { printableLine } from '../../../base/text/printable.ts';
import type { RolesProbe } from '../../../cluster/seen/observation.ts';

const FAILURES = z.array(z.tuple([z.string().regex(/^[\w+=,.@-]{1,64}$/), z.string().max(80)])).max(4);

/**
 * Parses which IAM roles failed for containers, from the line `roles` that `templates/programs/roles.py` writes into a
 * machine's report. Containers choose the names in that line, so its content must never invalidate the whole report.
 * Any unexpected text means that the program is down.
 */
export function parseRolesLine(value: string): RolesProbe {
  const parsed = FAILURES.safeParse(tryParseJson(value));
  if (!parsed.success) return { state: 'down' };
  return { state: 'up', failures: parsed.data.map(([role, reason]) => ({ role, reason: printableLine(reason) })) };
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
