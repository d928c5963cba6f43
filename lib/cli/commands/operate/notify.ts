import { FunctionFailedError } from '../../../aws/ask-function.ts';
import { isNotFound } from '../../../aws/errors.ts';
import { notifyFunctionName } from '../../../base/notify-names.ts';
import { counted } from '../../../base/text/words.ts';
import { RESTORE_STACK } from '../../../controller/notify/channel.ts';
import { DECLARE_NOTIFY, sendTestMessage, type TestResult } from '../../../operate/notify-listeners.ts';
import type { Operator } from '../../../operate/operator.ts';
import { CliError } from '../../cli-error.ts';
import type { CommandDefinition } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';

export const notifyTest: CommandDefinition = {
  detail: [
    'The message takes the way of a real one. The command says what happened in each channel, and exits with 1 if one ' +
      'has failed.',
    'An address that is not confirmed gets a new mail from AWS with the link to confirm it.',
  ],
  examples: [{ line: 'cluster notify test', what: 'check that e-mail and chat work' }],
  async run(context) {
    const { operator } = await context.connect();
    const results = await sendOrExplain(operator);
    const sent = results.filter(({ problem }) => problem === undefined).length;
    const channels = results.map(({ kind, to, problem }) => ({ kind, to, isSent: problem === undefined, problem }));
    print(context, {
      data: { cluster: operator.cluster, channels },
      lines: () => [
        `${context.paint('strong', operator.cluster)}: sent a test message to ${sent} of ${counted(results.length, 'channel')}`,
        '',
        ...results.flatMap((result) => formatChannelResult(context, result)),
      ],
    });
    return sent === results.length ? EXIT.done : EXIT.failed;
  },
};

async function sendOrExplain(operator: Operator): Promise<readonly TestResult[]> {
  const { cluster, store } = operator;
  try {
    return await sendTestMessage(operator);
  } catch (error) {
    if (error instanceof FunctionFailedError) throw new CliError(EXIT.failed, error.message, RESTORE_STACK);
    // Checks whether the test message has failed because `swarm.yaml` has no `notify`. Without that field, the cluster
    // has neither the Lambda function that sends messages nor a permission to invoke it, so the user is told to add the
    // field.
    if ((await store.load()).committed?.spec.notify === undefined) {
      throw new CliError(EXIT.failed, `the configuration of ${cluster} has no \`notify\``, DECLARE_NOTIFY);
    }
    if (!isNotFound(error)) throw error;
    throw new CliError(EXIT.failed, `the function ${notifyFunctionName(cluster)} does not exist`, RESTORE_STACK);
  }
}

function formatChannelResult(
  { paint, terminal }: CommandContext,
  { kind, to, problem }: TestResult,
): readonly string[] {
  const lead = `${kind.padEnd(5)}  ${problem === undefined ? paint('good', '✓ sent  ') : paint('bad', '✗ failed')}  `;
  const name = kind === 'chat' ? `secret ${to}` : to;
  if (problem === undefined) return wrapAfterLead(lead, name, terminal.columns);
  return [
    ...wrapAfterLead(lead, `${name}: ${problem.what}`, terminal.columns),
    ...wrapAfterLead(' '.repeat(17), `→ ${problem.remedy}`, terminal.columns),
  ];
}
