import { errorCode, errorMessage } from '../../../lib/aws/errors.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import type { Clients } from '../account.ts';
import { StepError } from '../findings.ts';
import { resultOf, send } from '../trials/commands.ts';
import { until } from '../until.ts';
import { SERVICE } from './script.ts';

export interface Asking {
  readonly operator: Operator;
  readonly clients: Pick<Clients, 'ssm'>;
  readonly clock: Clock;
}

/** Seconds until a machine must have answered a command. */
const ANSWER = 30;

export interface Running {
  readonly id: string;
  readonly privateIp: string;
}

export async function runningMachines(operator: Operator, group?: string): Promise<readonly Running[]> {
  const { instances } = await operator.observe();
  return instances.flatMap(({ id, privateIp, state, group: own }) =>
    state === 'running' && privateIp !== undefined && (group === undefined || own === group) ? [{ id, privateIp }] : [],
  );
}

/** What a machine's Docker Engine says about itself; `undefined` if it doesn't answer. */
export async function engineOf(operator: Operator, id: string) {
  const answer = (await operator.probe([id])).get(id);
  const engine = answer?.kind === 'answered' ? answer.probe.engine : undefined;
  return engine?.state === 'up' ? engine : undefined;
}

/** Runs a script on a machine. @returns why it failed; `undefined` after a success @throws TooSlowError, AWS's errors */
export async function refusalOf(asking: Asking, id: string, commands: readonly string[]): Promise<string | undefined> {
  return (await runScript(asking, id, commands)).refusal;
}

/** Runs a script on a machine, and waits for its end. @throws TooSlowError, AWS's errors */
export async function runScript(
  { clients, clock }: Omit<Asking, 'operator'>,
  id: string,
  commands: readonly string[],
): Promise<{ readonly output: string; readonly refusal: string | undefined }> {
  const command = await send({ clients }, id, commands);
  const { found } = await until(clock, { what: `${id} has run "${commands[0]}"`, seconds: ANSWER }, async () => {
    const result = await resultOf({ clients }, id, command);
    return result?.Status === 'Success' || result?.Status === 'Failed' ? result : undefined;
  });
  const refusal = found.Status === 'Failed' ? found.StandardErrorContent || 'unknown reason' : undefined;
  return { output: (found.StandardOutputContent ?? '').trim(), refusal };
}

/**
 * Runs a script in a service's tasks through Run Command, which needs neither Session Manager nor the overlay network.
 * @returns the output of one task @throws StepError if no task has printed anything
 */
export async function runInTasks(asking: Asking, service: string, script: string): Promise<string> {
  const runOn = ({ id }: Running) =>
    runScript(asking, id, SERVICE.inTasks(service, script)).catch((error: unknown) => ({
      output: '',
      refusal: errorMessage(error),
    }));
  const results = await Promise.all((await runningMachines(asking.operator)).map(runOn));
  const answer = results.find(({ output }) => output !== '');
  if (answer !== undefined) return answer.output;
  throw new StepError([`no task of ${service} answers`, ...results.flatMap(({ refusal }) => refusal ?? [])].join('; '));
}

/** Sends requests from a machine. @returns what answered: the machines whose tasks did, or lines of an error page */
export async function ask({ clients, clock }: Asking, id: string, url: string): Promise<readonly string[]> {
  const command = await sendIfOnline({ clients }, id, SERVICE.ask(url));
  if (command === undefined) return [];
  const end = clock.monotonic() + ANSWER * 1000;
  while (clock.monotonic() < end) {
    const { Status = 'Pending', StandardOutputContent = '' } = (await resultOf({ clients }, id, command)) ?? {};
    if (!['Pending', 'Delayed', 'InProgress'].includes(Status))
      return StandardOutputContent.split('\n').filter(Boolean);
    await clock.sleep(500);
  }
  // The machine is probably about to go, or has just started.
  return [];
}

/** `undefined` if Systems Manager knows no agent there, because the machine is about to go or has just started. */
async function sendIfOnline(asking: Pick<Asking, 'clients'>, id: string, commands: readonly string[]) {
  try {
    return await send(asking, id, commands);
  } catch (error) {
    if (errorCode(error) === 'InvalidInstanceId') return undefined;
    throw error;
  }
}
