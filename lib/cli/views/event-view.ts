import type { EventRecord } from '../../aws/store/events.ts';
import { counted, formatAge } from '../../base/text/words.ts';
import { SECOND, type Timestamp } from '../../base/time.ts';
import { type FoldedEvent, formatCountedTitle } from '../../operate/events/fold-events.ts';
import { type EventTone, eventToneOf } from '../../operate/events/in-words.ts';
import { wrapAfterLead } from '../terminal/layout.ts';
import { type Paint, type TextTone, truncateLine } from '../terminal/style.ts';
import { clockTime } from '../terminal/times.ts';

const KINDS: Readonly<Record<EventRecord['kind'], { readonly word: string; readonly tone: TextTone }>> = {
  action: { word: 'done', tone: 'plain' },
  'action-failed': { word: 'failed', tone: 'bad' },
  held: { word: 'held', tone: 'busy' },
  warning: { word: 'warning', tone: 'bad' },
  machine: { word: 'machine', tone: 'strong' },
  service: { word: 'service', tone: 'strong' },
  whole: { word: 'whole', tone: 'good' },
  'not-whole': { word: 'not whole', tone: 'busy' },
  spec: { word: 'spec', tone: 'strong' },
  woken: { word: 'woken', tone: 'faint' },
  error: { word: 'error', tone: 'bad' },
};

interface ViewOptions {
  readonly paint: Paint;
  readonly columns: number | undefined;
  readonly now: Timestamp;
}

const MARKS: Readonly<Record<EventTone, readonly [sign: string, tone: TextTone]>> = {
  good: ['✓', 'good'],
  busy: ['…', 'busy'],
  bad: ['✗', 'bad'],
  unsure: ['?', 'busy'],
  off: ['·', 'plain'],
};

/**
 * Formats related events, such as the steps of one repair, as one line. A problem is red as a whole; other lines have a
 * coloured sign.
 */
export function foldedLines(event: FoldedEvent, { paint, columns, now }: ViewOptions): readonly string[] {
  const { at, since, reason, steps } = event;
  const [sign, tone] = MARKS[event.tone];
  const lead = `${paint('faint', clockTime(at, now))}  ${paint(tone, sign)} `;
  const isCounted = steps.length > 1 && tone === 'good';
  const duration = at - since < SECOND ? '' : ` in ${formatAge(at - since)}`;
  const count = isCounted ? ` (${counted(steps.length, 'step')}${duration})` : '';
  const lines = wrapAfterLead(
    lead,
    `${formatCountedTitle(event)}${reason === '' ? '' : `: ${reason}`}${count}`,
    columns,
  );
  if (tone !== 'bad') return lines;
  return lines.map((line) => (line.startsWith(lead) ? lead + paint(tone, line.slice(lead.length)) : paint(tone, line)));
}

/** Formats a single event, as the event log has stored it. */
export function eventLines(event: EventRecord, { paint, columns, now }: ViewOptions): readonly string[] {
  const { at, kind, name, subject, reason } = event;
  const { word } = KINDS[kind];
  const tone = eventToneOf(event) === 'bad' ? 'bad' : KINDS[kind].tone;
  const lead = `${paint('faint', clockTime(at, now))}  ${paint(tone, word.padEnd(9))}  `;
  const what = kind === 'whole' || kind === 'not-whole' ? subject : `${name} ${subject}`;
  // An event's reason is stored with a trailing colon if its action had no result to append, so that colon is removed.
  return wrapAfterLead(lead, `${what}: ${reason.replace(/:\s*$/, '')}`, columns);
}

const PROBLEM_KINDS: ReadonlySet<EventRecord['kind']> = new Set(['action-failed', 'held', 'warning', 'error']);

/** Formats an event while a command waits: one line, cut at the screen's edge. Problems are printed in full. */
export function progressLines(event: EventRecord, { columns, ...viewOptions }: ViewOptions): readonly string[] {
  if (columns === undefined || PROBLEM_KINDS.has(event.kind)) return eventLines(event, { ...viewOptions, columns });
  return eventLines(event, { ...viewOptions, columns: undefined }).map((line) => truncateLine(line, columns));
}
