import { EC2_DELAYS } from '../../lab/region/paces.ts';
import { printableLine } from '../../lib/base/text/printable.ts';
import { CHECKS, type CheckName, DELAYS, type DelayName, type Findings, QUESTIONS } from './findings.ts';
import { withoutPrivateData } from './private-data.ts';

export interface Report {
  /** For example the version and the Region. */
  readonly facts: readonly string[];
  readonly findings: Findings;
  /** Why the run ended early; `undefined` if it didn't. */
  readonly failure: string | undefined;
  /** Why something could not be removed; `undefined` if everything was. */
  readonly left: string | undefined;
  /** The controller's newest events, oldest first. */
  readonly events: readonly string[];
  /** Warnings and errors in the functions' logs. After a failed deployment, only they say why. */
  readonly warnings: readonly string[];
}

/** Whether everything was measured, and nothing is different from what the code assumes. */
export function isGood({ findings: { delays, checks, skipped, answers, problems }, failure, left }: Report): boolean {
  const ended = failure === undefined && left === undefined && problems.length === 0;
  const measured = delays.size === namesIn(DELAYS).length && checks.size + skipped.size === namesIn(CHECKS).length;
  const answered = answers.size === namesIn(QUESTIONS).length;
  return ended && measured && answered && [...checks.values()].every(({ holds }) => holds);
}

/** The report in Markdown, ready for a GitHub issue: without private data. */
export function markdownOf({ facts, findings, failure, left, events, warnings }: Report): string {
  const { heals, problems } = findings;
  const lines = [
    '# Everswarm on AWS',
    '',
    `${facts.join(', ')}.`,
    ...(failure === undefined ? [] : ['', `**The run failed:** ${failure}`]),
    ...(left === undefined ? [] : ['', `**Not everything was removed:** ${left}`]),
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
    ...(problems.length === 0 ? [] : ['', '## Experiments that ended early', '', ...problems.map((one) => `- ${one}`)]),
    ...folded('Warnings and errors of the functions', warnings),
    ...folded('What the controller did', events),
  ];
  return withoutPrivateData(`${lines.join('\n')}\n`);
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
    `| ${cells.map((cell) => printableLine(cell).replaceAll('|', '\\|')).join(' | ')} |`;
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
