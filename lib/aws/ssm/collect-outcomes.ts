import type { SSMClient } from '@aws-sdk/client-ssm';
import type { Clock } from '../../base/clock.ts';
import type { CommandOutcome } from './command-outcome.ts';
import { type InvocationPoll, pollEach, pollList, type UnfinishedInvocation } from './poll-invocations.ts';
import type { TimedCommand } from './run-command.ts';

/** A command that Systems Manager accepted. */
export interface SentCommand {
  readonly commandId: string;
  readonly instanceIds: readonly string[];
}

export interface CollectOptions {
  readonly ssm: SSMClient;
  readonly clock: Clock;
  readonly order: TimedCommand;
  /** Monotonic milliseconds. */
  readonly started: number;
  readonly outcomes: Map<string, CommandOutcome>;
  /** The machines whose script has finished within `waitSeconds`. */
  readonly punctual: Set<string>;
  /** The quickest result that this runner has had so far. */
  readonly quickest: { milliseconds?: number };
}

/** Systems Manager lists a command after half a second. Most scripts end soon after that, so later polls are rarer. */
const POLL_MILLISECONDS = [500, 250, 500, 750, 1000] as const;
/** After the first poll: often for the second in which most requests and plans end. */
const URGENT_POLL_MILLISECONDS = [125, 125, 125, 125, 125, 125, 125, 125, 250, 500, 500, 1000] as const;
/** Up to this many instances are polled one by one, which returns their whole output. More are listed together. */
export const ONE_BY_ONE = 10;

/**
 * Polls the invocations of one command until each has ended or timed out.
 * @param onUndelivered gets the machines that count as offline, because the command has not reached them in time
 */
export async function collectOutcomes(
  options: CollectOptions,
  { commandId, instanceIds }: SentCommand,
  onUndelivered: (instanceIds: readonly string[]) => void,
): Promise<void> {
  const { ssm, clock, order, started, outcomes, quickest } = options;
  const regular = started + order.waitSeconds * 1000;
  const sent = clock.monotonic();
  const open = new Set(instanceIds);
  const look = (): Promise<ReadonlyMap<string, InvocationPoll>> =>
    instanceIds.length > ONE_BY_ONE
      ? pollList(ssm, commandId, [...open], order.document)
      : pollEach(ssm, commandId, [...open]);
  const intervals = order.isUrgent ? [firstUrgentPoll(quickest), ...URGENT_POLL_MILLISECONDS] : POLL_MILLISECONDS;
  for (let poll = 0; open.size > 0; poll++) {
    const interval = intervals[Math.min(poll, intervals.length - 1)] ?? 1000;
    const isRegular = clock.monotonic() < regular;
    const deadline = isRegular ? regular : started + limitOf(options, instanceIds[0]) * 1000;
    // An abort ends the sleep early.
    await clock
      .sleep(Math.max(0, Math.min(interval, deadline - clock.monotonic())), order.signal)
      .catch(() => undefined);
    const undelivered: string[] = [];
    for (const [id, seen] of await look()) {
      const outcome = seen.kind === 'ended' ? seen.outcome : giveUp(options, id, seen);
      if (outcome === undefined) continue;
      outcomes.set(id, outcome);
      if (outcome.kind === 'finished' && clock.monotonic() < regular) options.punctual.add(id);
      open.delete(id);
      if (outcome.kind === 'finished')
        quickest.milliseconds = Math.min(quickest.milliseconds ?? Infinity, clock.monotonic() - sent);
      if (seen.kind === 'waiting' && outcome.kind === 'offline') undelivered.push(id);
    }
    if (undelivered.length > 0) onUndelivered(undelivered);
  }
}

/** The seconds that a machine has for a script that runs. */
function limitOf({ order, punctual, clock, started }: CollectOptions, id = ''): number {
  const { instanceIds, alone, waitSeconds, majoritySeconds = waitSeconds } = order;
  if (clock.monotonic() < started + waitSeconds * 1000) return waitSeconds;
  const peers = instanceIds.filter((one) => alone?.has(one) === alone?.has(id));
  const late = peers.filter((one) => !punctual.has(one)).length;
  // One worker must not make the controller wait longer (Safety 17).
  return late * 2 >= peers.length && (late > 1 || alone?.has(id)) ? majoritySeconds : waitSeconds;
}

/** AWS publishes no time for a command. So the polls begin shortly before the quickest one had its result. */
function firstUrgentPoll({ milliseconds = POLL_MILLISECONDS[0] }: CollectOptions['quickest']): number {
  return Math.max(125, Math.min(750, milliseconds - 250));
}

/** The outcome of an invocation that has not ended; `undefined` while it still has time. */
function giveUp(options: CollectOptions, id: string, seen: UnfinishedInvocation): CommandOutcome | undefined {
  const { clock, order, started } = options;
  const { signal, deliverySeconds, waitSeconds } = order;
  if (signal?.aborted)
    return { kind: 'timeout', reason: 'the controller has something more urgent to do than to wait' };
  const limit = seen.kind === 'waiting' ? Math.min(deliverySeconds, waitSeconds) : limitOf(options, id);
  if (clock.monotonic() < started + limit * 1000) return undefined;
  switch (seen.kind) {
    case 'waiting':
      return { kind: 'offline', reason: `its SSM agent did not take the command within ${limit} s` };
    case 'inProgress':
      return { kind: 'timeout', reason: `no result after ${limit} s` };
    case 'unknown':
      return { kind: 'timeout', reason: `Systems Manager did not show the result within ${limit} s: ${seen.reason}` };
  }
}
