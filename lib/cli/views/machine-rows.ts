import { formatAge } from '../../base/text/words.ts';
import type { MachineOverview } from '../../operate/overview/machine-overview.ts';
import type { PlanNote } from '../../operate/overview/notes.ts';
import { fitTable, wrapAfterLead } from '../terminal/layout.ts';
import type { Paint, TextTone } from '../terminal/style.ts';

const HEADER = ['ADDRESS', 'INSTANCE', 'ZONE', 'ROLE', 'STATE', 'CONFIG', 'AGE'];
/** The indexes of the columns that are left out in a narrow terminal, in this order: CONFIG, ZONE, AGE and INSTANCE. */
const EXPENDABLE = [5, 2, 6, 1];

/** Formats one line for each machine, and their common header. */
export function machineTable(
  machines: readonly MachineOverview[],
  { paint, columns, at }: { readonly paint: Paint; readonly columns: number | undefined; readonly at: number },
): { readonly header: string; readonly lines: readonly string[] } {
  const rows = machines.map((machine) => machineRow(machine, at, paint));
  const [header = '', ...lines] = fitTable(HEADER, rows, columns, EXPENDABLE, '  ');
  return { header: paint('faint', header), lines };
}

function machineRow(machine: MachineOverview, at: number, paint: Paint): readonly string[] {
  const { address, instanceId, zone, node, launchedAt, upToDate } = machine;
  const role = node?.leader ? 'leader' : (node?.role ?? '-');
  const config = upToDate ? 'current' : paint('busy', 'outdated');
  const { word, tone } = summariseMachineState(machine);
  return [
    address ?? '-',
    instanceId ?? '-',
    zone === undefined ? '-' : zone.slice(zone.lastIndexOf('-') + 1),
    role,
    paint(tone, word),
    upToDate === undefined ? '-' : config,
    launchedAt === undefined ? '-' : formatAge(at - launchedAt),
  ];
}

/** Sums up the states of the instance and of the node in one word. */
export function summariseMachineState({ condition, node, state, keptFree }: MachineOverview): {
  readonly word: string;
  readonly tone: TextTone;
} {
  switch (condition) {
    case 'healthy':
      if (node?.availability === 'drain' && !keptFree) return { word: 'drained', tone: 'busy' };
      return node?.availability === 'pause' ? { word: 'paused', tone: 'busy' } : { word: 'ready', tone: 'good' };
    case 'unknown':
      return { word: state ?? 'unknown', tone: 'faint' };
    case 'starting':
    case 'leaving':
      return { word: condition, tone: 'busy' };
    case 'unhealthy':
    case 'missing':
      return { word: condition, tone: 'bad' };
  }
}

const NOTE_TONES: Readonly<Partial<Record<PlanNote['kind'], TextTone>>> = { held: 'busy', doing: 'plain' };

/** The controller's actions are named in the imperative, so without a lead they would read like orders to the user. */
const NOTE_LEADS = { held: 'postponed: ', doing: 'about to ', waiting: '' } as const;

export function noteLines(
  lead: string,
  { kind, text }: PlanNote,
  paint: Paint,
  columns: number | undefined,
): readonly string[] {
  const lines = wrapAfterLead(lead, `${NOTE_LEADS[kind]}${text}`, columns);
  return coloured(paint, NOTE_TONES[kind] ?? 'faint', lines);
}

export function coloured(paint: Paint, tone: TextTone, lines: readonly string[]): readonly string[] {
  return lines.map((line) => paint(tone, line));
}
