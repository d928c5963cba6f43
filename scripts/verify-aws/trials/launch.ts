import { ReceiveMessageCommand } from '@aws-sdk/client-sqs';
import { z } from 'zod';
import { errorCode } from '../../../lib/aws/errors.ts';
import { type Findings, RESULT_SECONDS } from '../findings.ts';
import { untilTrue } from '../until.ts';
import { resultOf, SCRIPT, send, untilOnline } from './commands.ts';
import { launch, stateOf, type Trials, timeStep, untilDone, untilState } from './trial-machine.ts';

const NAME = 'first';

/** Launches a machine and measures each step until it is `running`. @returns its id, and when it was running */
export async function measureLaunch(
  trials: Trials,
  findings: Findings,
): Promise<{ readonly id: string; readonly running: number }> {
  const id = await launch(trials, NAME);
  const launched = trials.clock.monotonic();
  const visible = await untilDone(trials, `EC2 lists ${id}`, async () => (await stateOf(trials, id)) !== undefined);
  findings.delay('instanceVisibleMilliseconds', visible - launched);
  const running = await untilState(trials, id, 'running');
  findings.delay('pendingMilliseconds', running - launched);
  await findings.experiment('an event', async () => {
    findings.delay('eventDelayMilliseconds', (await untilEvent(trials, id)) - running);
  });
  return { id, running };
}

const Event = z.object({ detail: z.object({ 'instance-id': z.string(), state: z.string() }) });

/** @returns when the event arrived that the instance is running: monotonic milliseconds */
function untilEvent({ clients, clock, outputs }: Trials, id: string): Promise<number> {
  const request = new ReceiveMessageCommand({ QueueUrl: outputs.TrialQueueUrl, MaxNumberOfMessages: 10 });
  // Events are best effort, so one can be lost.
  return untilTrue(clock, { what: `the event of ${id} arrives`, seconds: 60 }, async () => {
    const { Messages = [] } = await clients.sqs.send(request);
    const details = Messages.map(({ Body = '' }) => Event.parse(JSON.parse(Body)).detail);
    return details.some((detail) => detail['instance-id'] === id && detail.state === 'running');
  });
}

/** Runs a command on the machine, which says when its kernel started. */
export async function measureCommand(
  trials: Trials,
  { id, running }: { readonly id: string; readonly running: number },
  findings: Findings,
): Promise<void> {
  await untilOnline(trials, id);
  const command = await send(trials, id, SCRIPT.uptime);
  const sent = trials.clock.monotonic();
  const result = () => resultOf(trials, id, command);
  const listed = await untilDone(trials, 'the command is listed', async () => (await result()) !== undefined);
  findings.delay('invocationVisibleMilliseconds', listed - sent);
  const hasSucceeded = async () => (await result())?.Status === 'Success';
  const { notBefore, at: ended } = await timeStep(trials, 'the command succeeds', hasSucceeded);
  const isInTime = notBefore - sent <= RESULT_SECONDS * 1000;
  findings.check('command-result', isInTime, `after ${((ended - sent) / 1000).toFixed(1)} s`);
  const uptime = Number.parseFloat((await result())?.StandardOutputContent ?? '');
  // The answer was on its way for up to a second, so the kernel started that much earlier.
  findings.delay('firmwareMilliseconds', ended - uptime * 1000 - running);
}

/** Switches a machine off from inside. Unlike a dead host, EC2 notices that, and terminates the instance. */
export async function measurePowerOff(trials: Trials, id: string, findings: Findings): Promise<void> {
  await send(trials, id, SCRIPT.powerOff(id));
  const from = trials.clock.monotonic();
  const noticed = await untilDone(
    trials,
    `EC2 notices that ${id} is off`,
    async () => (await stateOf(trials, id)) !== 'running',
  );
  findings.delay('powerCutNoticeMilliseconds', noticed - from);
  await untilState(trials, id, 'terminated');
  const answer = await launch(trials, NAME).catch(errorCode);
  findings.check('terminated-token', answer === 'IdempotentInstanceTerminated', answer);
}
