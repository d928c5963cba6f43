import { EC2_DELAYS } from '../../lab/region/paces.ts';
import type { ClusterEvidence } from './evidence/cluster.ts';
import type { Collection } from './evidence/collector.ts';
import { countRepetitions, describeCollections, safeLine, shorten, sizeOf } from './evidence/excerpts.ts';
import { CHECKS, type CheckName, DELAYS, type DelayName, type Findings, QUESTIONS } from './findings.ts';

/** A GitHub issue takes 65,536 characters. The rest is for headings and the user's own words. */
const MAX_REPORT = 62_000;
/** Characters for all failures together, for one failure, and for a cell of a table. */
const [MAX_FAILURES, MAX_FAILURE, MAX_CELL] = [18_000, 3_000, 400];

export interface Report extends Partial<ClusterEvidence> {
  /** For example the version and the Region. */
  readonly facts: readonly string[];
  readonly findings: Findings;
  /** Why the run ended early; `undefined` if it didn't. */
  readonly failure: string | undefined;
  /** Why something could not be removed; `undefined` if everything was. */
  readonly left: string | undefined;
  /** @default nothing was read from the machines */
  readonly collections?: readonly Collection[];
}

/** Whether everything was measured, and nothing is different from what the code assumes. */
export function isGood({
  findings: { delays, checks, skipped, answers, problems },
  failure,
  left,
}: Pick<Report, 'findings' | 'failure' | 'left'>): boolean {
  const ended = failure === undefined && left === undefined && problems.length === 0;
  const measured = delays.size === namesIn(DELAYS).length && checks.size + skipped.size === namesIn(CHECKS).length;
  const answered = answers.size === namesIn(QUESTIONS).length;
  return ended && measured && answered && [...checks.values()].every(({ holds }) => holds);
}

/** The report in Markdown, ready for a GitHub issue: without private data. */
export function markdownOf(report: Report): string {
  const { facts, findings, failure, left, events = [], warnings = [], setup = [], collections = [] } = report;
  const { heals } = findings;
  const lines = [
    '# Everswarm on AWS',
    '',
    `${facts.join(', ')}.`,
    ...(failure === undefined ? [] : ['', `**The run failed:** ${inline(failure, MAX_FAILURE)}`]),
    ...(left === undefined ? [] : ['', `**Not everything was removed:** ${inline(left, MAX_FAILURE)}`]),
    ...listFailures(findings),
    ...table(
      'Delays',
      ['delay', 'assumed', 'measured'],
      namesIn(DELAYS).map((name) => delayRow(name, findings)),
    ),
    ...table(
      'Repairs',
      ['terminated', 'gone', 'whole', 'same nodes', 'service answers'],
      heals.map(({ killed, goneSeconds, wholeSeconds, sameNodes, answeredSeconds }) => [
        killed,
        seconds(goneSeconds),
        seconds(wholeSeconds),
        String(sameNodes),
        answeredSeconds === undefined ? 'unknown' : seconds(answeredSeconds),
      ]),
    ),
    ...table(
      'Checks',
      ['check', 'result', 'assumed', 'found'],
      namesIn(CHECKS).map((name) => checkRow(name, findings)),
    ),
    ...table(
      'Questions',
      ['name', 'question', 'answer'],
      namesIn(QUESTIONS).map((name) => [`\`${name}\``, QUESTIONS[name], findings.answers.get(name) ?? 'unknown']),
    ),
  ];
  const free = (): number => MAX_REPORT - sizeOf(lines);
  lines.push(
    ...folded(
      'AMI and security groups',
      shorten(
        setup.map((line) => safeLine(line)),
        free() / 8,
      ),
    ),
  );
  lines.push(...folded('Warnings and errors of the functions', shorten(countRepetitions(warnings), free() / 5)));
  lines.push(...folded('What the controller did', shorten(countRepetitions(events), free() / 3)));
  lines.push(
    ...folded(
      'What the machines showed (each line only for the first machine that had it)',
      describeCollections(collections, free()),
    ),
  );
  return `${lines.join('\n')}\n`;
}

function listFailures({ checks, problems }: Findings): readonly string[] {
  const failedChecks = [...checks].flatMap(([name, { holds, found }]) => (holds ? [] : `\`${name}\`: ${found}`));
  const failures = [...failedChecks, ...problems];
  if (failures.length === 0) return [];
  const maxLength = Math.min(MAX_FAILURE, MAX_FAILURES / failures.length);
  return ['', '## What failed', '', ...failures.map((failure) => `- ${inline(failure, maxLength)}`)];
}

/** Outside a code block, GitHub would take a placeholder such as `<account>` for HTML, and hide it. */
function inline(text: string, maxLength: number): string {
  return safeLine(text, maxLength)
    .replaceAll('<', '‹')
    .replace(/(‹\w+)>/g, '$1›');
}

function delayRow(name: DelayName, { delays }: Findings): readonly string[] {
  const measured = delays.get(name);
  return [
    DELAYS[name],
    seconds(EC2_DELAYS[name] / 1000),
    measured === undefined ? 'unknown' : seconds(measured / 1000),
  ];
}

function checkRow(name: CheckName, { checks, skipped }: Findings): readonly string[] {
  const { holds, found = skipped.get(name) ?? '' } = checks.get(name) ?? {};
  return [`\`${name}\``, holds === undefined ? 'unknown' : holds ? 'as assumed' : '**different**', CHECKS[name], found];
}

function table(title: string, header: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => inline(cell, MAX_CELL).replaceAll('|', '\\|')).join(' | ')} |`;
  return ['', `## ${title}`, '', line(header), line(header.map(() => '---')), ...rows.map(line)];
}

function folded(title: string, lines: readonly string[]): readonly string[] {
  return ['', `<details><summary>${title}</summary>`, '', '```', ...lines, '```', '', '</details>'];
}

function seconds(value: number): string {
  return `${Math.round(value * 10) / 10} s`;
}

function namesIn<Name extends string>(record: Readonly<Record<Name, unknown>>): readonly Name[] {
  return Object.keys(record) as Name[];
}
