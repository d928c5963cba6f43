import * as z from 'zod';
import { counted } from '../../../base/text/words.ts';
import { causesFirst } from '../../../operate/doctor/diagnosed.ts';
import { runChecks } from '../../../operate/doctor/doctor.ts';
import { gatherFacts } from '../../../operate/doctor/facts.ts';
import type { CheckResult, Severity } from '../../../operate/doctor/finding.ts';
import { machinesShortOfSpace } from '../../../operate/doctor/machines/check-space.ts';
import { alarmInWords } from '../../../operate/services/in-words.ts';
import { checkData } from '../../../services/commands/check-data.ts';
import { readDiskUse } from '../../../services/commands/machine-disk.ts';
import { checkSecretCopies } from '../../../services/commands/secrets/check-copies.ts';
import { createFirstPageRequest } from '../../../services/verdict/ask-address.ts';
import type { ClusterSpec, IngressDeployment } from '../../../spec/spec.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import type { TextTone } from '../../terminal/style.ts';
import { DEFAULT_FILE, FILE_OPTION, readSpecFile } from '../change/read-spec-file.ts';

const OPTIONS = z.object({ file: z.string().optional() });

export const doctor: CommandDefinition = {
  detail: [
    'It checks services and their addresses, permissions, the controller, deleted parts of the stack, the quorum, ' +
      'machines, strangers in the Swarm, Docker, clocks and certificates, images, volumes, data without a disk, ' +
      "the services' credentials, " +
      'launches, the key for EBS, rollouts, join tokens, alarms, and who hears of them. ' +
      "It compares the spec in force with a file, and the cluster's version with this command's.",
    'It asks every machine and changes nothing. It exits with 1 if it finds an error. A service in trouble is a warning.',
  ],
  options: [{ ...FILE_OPTION, what: `the spec file to compare with [${DEFAULT_FILE}, if it exists]` }],
  examples: [
    { line: 'doctor', what: 'check everything, and compare with swarm.yaml' },
    { line: 'doctor -o json', what: 'print the findings for a program' },
  ],
  async run(context, args) {
    const { file } = parseOptions(args, OPTIONS);
    const declared = await readSpecIfPresent(context, file);
    const { operator, alarms, region } = await context.connect();
    const seeCertificate = (ingress: IngressDeployment) =>
      context.world.requestPage(createFirstPageRequest({ hosts: [], path: '' }, ingress));
    const findHost = (host: string) => context.world.findHost(host);
    const facts = await gatherFacts(operator, { alarms, declared, checkData, seeCertificate, findHost });
    const secrets = await checkSecretCopies(await context.connect(), facts.cluster.committed.spec);
    const diskUse = await readDiskUse(operator, machinesShortOfSpace(facts.answers));
    const checked = runChecks({ ...facts, secrets, diskUse, region });
    const alarm = alarmInWords(facts.overview.services);
    const trouble = alarm?.isBad === true ? `${context.paint('bad', alarm.text)}; ` : '';
    const findings = checked.flatMap((check) => check.findings);
    print(context, {
      data: { cluster: operator.cluster, findings, checked },
      lines: () => [
        `${context.paint('strong', operator.cluster)} in ${region}: ${trouble}${countFindings(checked)}`,
        '',
        ...causesFirst(checked, facts.overview.findings).flatMap((check) => [
          ...checkLines(context, check),
          ...detailLines(context, check),
        ]),
      ],
    });
    return findings.some(({ severity }) => severity === 'error') ? EXIT.failed : EXIT.done;
  },
};

/**
 * Reads the `swarm.yaml` that `doctor` compares with the cluster. A file that the user has named with `--file` must
 * exist. Without that option, it returns `undefined` if this directory has no `swarm.yaml`.
 */
async function readSpecIfPresent(context: CommandContext, file: string | undefined): Promise<ClusterSpec | undefined> {
  if (file === undefined && (await context.world.readFile(DEFAULT_FILE)) === undefined) return undefined;
  return readSpecFile(context, file ?? DEFAULT_FILE);
}

const MARKS: Readonly<Record<Severity, { readonly mark: string; readonly tone: TextTone }>> = {
  error: { mark: '✗ error', tone: 'bad' },
  warning: { mark: '! warning', tone: 'busy' },
  note: { mark: '· note', tone: 'faint' },
};
/** The widths of two columns of the output: the longest name of a check, and the longest mark, such as `! warning`. */
const [NAME_WIDTH, MARK_WIDTH] = [11, 9];
const INDENT = ' '.repeat(NAME_WIDTH + MARK_WIDTH + 4);

function checkLines(
  { paint, terminal }: CommandContext,
  { check, said, looked, findings }: CheckResult,
): readonly string[] {
  const lead = (mark: string, tone: TextTone): string =>
    `${check.padEnd(NAME_WIDTH)}  ${paint(tone, mark.padEnd(MARK_WIDTH))}  `;
  if (findings.length === 0) {
    return looked
      ? wrapAfterLead(lead('✓ ok', 'good'), said, terminal.columns)
      : wrapAfterLead(lead('- skipped', 'faint'), said, terminal.columns);
  }
  return findings.flatMap(({ severity, what, remedy, explainedBy }) => {
    const { mark, tone } = MARKS[severity];
    return [
      ...wrapAfterLead(lead(mark, tone), what, terminal.columns),
      // A problem that another problem causes gets no remedy, because the cause is printed above with its own remedy.
      ...(explainedBy === undefined ? wrapAfterLead(INDENT, `→ ${remedy}`, terminal.columns) : []),
    ];
  });
}

function detailLines({ terminal }: CommandContext, { check, details = [] }: CheckResult): readonly string[] {
  return details.flatMap((text) => wrapAfterLead(check.padEnd(INDENT.length), text, terminal.columns));
}

function countFindings(checked: readonly CheckResult[]): string {
  const findings = checked.flatMap((check) => check.findings);
  const count = (severity: Severity) => findings.filter((finding) => finding.severity === severity).length;
  const parts = (['error', 'warning', 'note'] as const)
    .map((severity) => ({ severity, number: count(severity) }))
    .filter(({ number }) => number > 0)
    .map(({ severity, number }) => counted(number, severity));
  return parts.length === 0 ? 'no problems' : parts.join(', ');
}
