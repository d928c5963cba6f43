import type { CommandRunner } from '../../../aws/ssm/run-command.ts';
import type { Sighting } from '../../../cluster/seen/observation.ts';
import { ReportError, ReportFields, reportLines, unpack, wholeNumber } from './report-fields.ts';

interface ListQuestion {
  readonly document: 'services' | 'jobs' | 'replicas';
  /** The instance id of a manager. */
  readonly via: string;
  readonly signal: AbortSignal | undefined;
  /** @default none */
  readonly parameters?: Readonly<Record<string, string>> | undefined;
}

/** Asks one manager for a list. A report that `parse` doesn't accept counts as no answer. */
export async function askForList<T>(
  runner: CommandRunner,
  { document, via, signal, parameters = {} }: ListQuestion,
  parse: (text: string, instanceId: string) => T | undefined,
): Promise<Sighting<T>> {
  const outcome = (await runner.run({ document, instanceIds: [via], parameters, signal })).get(via);
  const value = outcome?.kind === 'finished' ? parse(outcome.stdout, via) : undefined;
  if (value !== undefined) return { seen: true, value };
  const why = outcome === undefined || outcome.kind === 'finished' ? '' : `: ${outcome.reason}`;
  return { seen: false, reason: `${via} does not list the ${document}${why}` };
}

interface ListFormat {
  /** The first line of the report. */
  readonly version: string;
  /** The name of the line with the packed list. */
  readonly name: string;
  /** The machine lists at most this many, after the line with their number. */
  readonly most: number;
}

/**
 * Reads a list that a machine reports; `templates/README.md` describes it. Any text gives a result or `undefined`, and
 * never an exception.
 * @param read gets the entries. `isCut`: some are missing, because the report had no space
 */
export function parseListReport<T>(
  text: string,
  instanceId: string,
  { version, name, most }: ListFormat,
  read: (lines: readonly string[], isCut: boolean, total: number) => T,
): T | undefined {
  try {
    const facts = new ReportFields(['instance', name]);
    for (const line of reportLines(text, version)) facts.add(line.name, line.value);
    if (facts.required('instance') !== instanceId) return undefined;
    const [first = '', ...lines] = unpack(name, facts.required(name), most);
    const total = wholeNumber('total', /^total (.+)$/.exec(first)?.[1] ?? first);
    return read(lines, lines.length < total, total);
  } catch (error) {
    if (error instanceof ReportError) return undefined;
    throw error;
  }
}
