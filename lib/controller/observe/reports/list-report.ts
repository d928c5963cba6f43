import type { CommandRunner } from '../../../aws/ssm/run-command.ts';
import type { Sighting } from '../../../cluster/seen/observation.ts';
import { parseWholeNumber, ReportError, ReportFields, splitReportLines, unpackReportLines } from './report-fields.ts';

interface ListQuestion {
  readonly document: 'services' | 'jobs' | 'replicas';
  /** The instance id of a manager. */
  readonly via: string;
  readonly signal: AbortSignal | undefined;
  /** The values of the SSM document's parameters, by name. @default none */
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
  /** The text that a machine's report must have as its first line, such as `everswarm-services 1`. */
  readonly version: string;
  /** The first word of the report's line that holds the list, which is compressed with gzip and encoded in base64. */
  readonly name: string;
  /**
   * The maximum number of lines in the decompressed list. This includes its first line, which says how many entries
   * exist.
   */
  readonly most: number;
}

/**
 * Parses a list that a machine reports, in the format that `templates/README.md` describes. Any text gives a result or
 * `undefined`, and never an exception.
 * @param read converts the entries. Its `isCut` is true if some entries are missing because the report had no space
 */
export function parseListReport<T>(
  text: string,
  instanceId: string,
  { version, name, most }: ListFormat,
  read: (lines: readonly string[], isCut: boolean, total: number) => T,
): T | undefined {
  try {
    const facts = new ReportFields(['instance', name]);
    for (const line of splitReportLines(text, version)) facts.add(line.name, line.value);
    if (facts.required('instance') !== instanceId) return undefined;
    const [first = '', ...lines] = unpackReportLines(name, facts.required(name), most);
    const total = parseWholeNumber('total', /^total (.+)$/.exec(first)?.[1] ?? first);
    return read(lines, lines.length < total, total);
  } catch (error) {
    if (error instanceof ReportError) return undefined;
    throw error;
  }
}
