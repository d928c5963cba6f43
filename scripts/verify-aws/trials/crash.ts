import { DescribeInstanceStatusCommand, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { readInvocationOutcome } from '../../../lib/aws/ssm/command-outcome.ts';
import type { Findings } from '../findings.ts';
import type { Asking } from '../service/machines.ts';
import { TooSlowError, untilTrue } from '../until.ts';
import { isOnline, resultOf, SCRIPT, send, untilOnline } from './commands.ts';
import { launch, stateOf, type Trials, timeStep, untilDone } from './trial-machine.ts';

/** Crashes a machine's kernel, and measures when AWS notices it and how long its termination takes. */
export async function measureCrash(trials: Trials, findings: Findings): Promise<void> {
  const id = await launchCrashed(trials, 'second');
  const crashed = trials.clock.monotonic();
  const crashDate = trials.clock.now();
  const noticed = async (): Promise<void> => {
    await findings.experiment('the status check of a crashed machine', async () => {
      const isImpaired = async () => (await readInstanceCheck(trials, id))?.Status === 'impaired';
      const failed = await untilDone(trials, `a status check of ${id} fails`, isImpaired);
      findings.delay('statusCheckMilliseconds', failed - crashed);
      const since = (await readInstanceCheck(trials, id))?.Details?.[0]?.ImpairedSince;
      if (since !== undefined) findings.delay('impairedSinceMilliseconds', since.getTime() - crashDate);
    });
    await findings.experiment('the agent of a crashed machine', async () => {
      const lost = await untilDone(trials, `the agent of ${id} is lost`, async () => !(await isOnline(trials, id)));
      findings.delay('agentLostMilliseconds', lost - crashed);
    });
  };
  const ignored = findings.experiment('a command to a crashed machine', () => checkUndelivered(trials, id, findings));
  const shared = findings.experiment('a command to two machines', () => askAboutSharing(trials, id, findings));
  await Promise.all([noticed(), ignored, shared]);
  findings.delay('cleanStopMilliseconds', (await terminate(trials, id, { force: false })).atMost);
}

/** Milliseconds until a crash has happened, while Systems Manager still takes the agent for online. */
const CRASH = 1_500;
/** Seconds after which a machine that works would have taken a command. */
const UNDELIVERED = 10;

async function checkUndelivered(trials: Trials, id: string, findings: Findings): Promise<void> {
  await trials.clock.sleep(CRASH);
  const command = await send(trials, id, SCRIPT.uptime);
  await trials.clock.sleep(UNDELIVERED * 1000);
  const result = await resultOf(trials, id, command);
  if (result === undefined) return;
  const outcome = readInvocationOutcome(result);
  const found = `${result.Status} (${result.StatusDetails}) after ${UNDELIVERED} s`;
  findings.check('undelivered-command', outcome === undefined || outcome.kind === 'offline', found);
}

/** Seconds. The controller waits no longer for most commands. */
const HELD_UP = 15;

/** Sends one command to the crashed machine and a healthy one, in both orders. */
export async function askAboutSharing(
  trials: Omit<Asking, 'operator'> & Pick<Trials, 'healthy'>,
  crashed: string,
  findings: Findings,
): Promise<void> {
  const { clock, healthy } = trials;
  if (healthy === undefined) return;
  await clock.sleep(CRASH);
  const answerOf = async (ids: readonly string[]): Promise<string> => {
    const command = await send(trials, ids, SCRIPT.uptime);
    const sent = clock.monotonic();
    let status = 'not listed';
    try {
      const at = await untilTrue(clock, { what: `${healthy} answers`, seconds: HELD_UP }, async () => {
        const result = await resultOf(trials, healthy, command);
        status = result?.StatusDetails ?? status;
        return result?.Status === 'Success';
      });
      return `answers after ${((at - sent) / 1000).toFixed(1)} s`;
    } catch (error) {
      if (!(error instanceof TooSlowError)) throw error;
      return `is ${status} after ${HELD_UP} s`;
    }
  };
  const [first, second] = await Promise.all([answerOf([healthy, crashed]), answerOf([crashed, healthy])]);
  findings.answers.set('shared-command', `Named first, the healthy one ${first}. Named second, it ${second}`);
}

/** Forces a termination that hangs, as the controller does. */
export async function measureForce(trials: Trials, findings: Findings): Promise<void> {
  const id = await launchCrashed(trials, 'third');
  const forced = await terminate(trials, id, { force: true });
  const without = findings.delays.get('cleanStopMilliseconds');
  if (without === undefined) return;
  const found = `${Math.round(forced.atMost / 1000)} s with Force, ${Math.round(without / 1000)} s without`;
  findings.check('forced-termination', forced.atLeast < without / 2, found);
}

async function launchCrashed(trials: Trials, name: string): Promise<string> {
  const id = await launch(trials, name);
  await untilOnline(trials, id);
  await send(trials, id, SCRIPT.crash(id));
  return id;
}

async function readInstanceCheck({ clients }: Trials, id: string) {
  const { InstanceStatuses = [] } = await clients.ec2.send(new DescribeInstanceStatusCommand({ InstanceIds: [id] }));
  return InstanceStatuses[0]?.InstanceStatus;
}

/** @returns how many milliseconds EC2 needed until the instance was `terminated` */
async function terminate(trials: Trials, id: string, { force }: { readonly force: boolean }) {
  const { ec2 } = trials.clients;
  await ec2.send(new TerminateInstancesCommand({ InstanceIds: [id] }));
  if (force) await ec2.send(new TerminateInstancesCommand({ InstanceIds: [id], Force: true, SkipOsShutdown: true }));
  const from = trials.clock.monotonic();
  const isTerminated = async () => (await stateOf(trials, id)) === 'terminated';
  const { notBefore, at } = await timeStep(trials, `${id} is terminated`, isTerminated);
  return { atLeast: notBefore - from, atMost: at - from };
}
