import { type CloudWatchLogsClient, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import { z } from 'zod';
import { errorCode, errorMessage } from '../../lib/aws/errors.ts';
import type { Clients } from './account.ts';
import { readCreated } from './created.ts';
import { safeLine } from './evidence/excerpts.ts';
import type { RunNames } from './names.ts';

/** Lines of each log. The report must fit into an issue. */
const MOST_LINES = 30;

/** The fields of our functions' lines that explain something. */
const Line = z.object({
  level: z.string(),
  service: z.string(),
  message: z.string(),
  reason: z.string().optional(),
  stack: z.string().optional(),
});

/** The first warnings and errors in each log of the run, without repetitions. Never rejects: the removal must follow. */
export async function readWarnings(
  { cloudformation, logs }: Pick<Clients, 'cloudformation' | 'logs'>,
  names: RunNames,
): Promise<readonly string[]> {
  const lines: string[] = [];
  try {
    const created = await readCreated(cloudformation, names);
    for (const group of created('AWS::Logs::LogGroup')) lines.push(...(await warningsIn(logs, group)));
  } catch (error) {
    lines.push(`can't read all of them: ${errorMessage(error)}`);
  }
  return lines.toSorted();
}

async function warningsIn(client: CloudWatchLogsClient, logGroupName: string): Promise<readonly string[]> {
  const times = new Map<string, number>();
  try {
    const pages = paginateFilterLogEvents({ client }, { logGroupName, filterPattern: '?WARN ?ERROR' });
    for await (const { events = [] } of pages) {
      for (const { message = '', timestamp = 0 } of events) {
        const words = safeLine(wordsOf(message));
        if (!times.has(words)) times.set(words, timestamp);
      }
      if (times.size >= MOST_LINES) break;
    }
  } catch (error) {
    // The stack's events also name a log group whose creation has failed.
    if (errorCode(error) !== 'ResourceNotFoundException') throw error;
  }
  return [...times].slice(0, MOST_LINES).map(([words, at]) => `${new Date(at).toISOString()} ${words}`);
}

function wordsOf(text: string): string {
  try {
    const { level, service, message, reason, stack } = Line.parse(JSON.parse(text));
    return [`${level} ${service}`, message, reason ?? [], stack ?? []].flat().join(': ');
  } catch {
    // Lambda itself writes plain text, for example if a function doesn't start.
    return text.trim();
  }
}
