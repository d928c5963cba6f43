import type { SSMClient } from '@aws-sdk/client-ssm';
import type { Clock } from '../../base/clock.ts';
import { type Milliseconds, SECOND } from '../../base/time.ts';
import type { CommandOutcome } from './command-outcome.ts';
import { type InvocationPoll, pollEach, pollList } from './poll-invocations.ts';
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
  /** When the command was started, on the monotonic clock. */
  readonly started: number;
  readonly outcomes: Map<string, CommandOutcome>;
  /**
   * The instance IDs of the machines whose script has finished within the command's regular time limit (`waitSeconds`).
   */
  readonly punctual: Set<string>;
  /** The shortest time that any earlier SSM command took to return its result. It decides when to poll first. */
  readonly quickest: { milliseconds?: number };
}

/** The pauses between polls. Systems Manager lists a command after half a second, and most scripts end soon after. */
const POLL_MILLISECONDS = [500, 250, 500, 750, 1000] as const;
/**
 * The pauses between polls for the result of an SSM command that a person waits for, after the first poll. They are
 * short during the first second, because most such commands end in that time.
 */
const URGENT_POLL_MILLISECONDS = [125, 125, 125, 125, 125, 125, 125, 125, 250, 500, 500, 1000] as const;
/**
 * If an SSM command went to at most this many instances, each instance's result is polled with its own call, which
 * returns the whole output. For more instances, one call lists their results together.
 */
export const MAX_POLLED_ONE_BY_ONE = 10;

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
  const regularDeadline = started + order.waitSeconds * SECOND;
  const sentAt = clock.monotonic();
  const pendingIds = new Set(instanceIds);
  const pollPending = (): Promise<ReadonlyMap<string, InvocationPoll>> =>
    instanceIds.length > MAX_POLLED_ONE_BY_ONE
      ? pollList(ssm, commandId, [...pendingIds], order.document)
      : pollEach(ssm, commandId, [...pendingIds]);
  const intervals = order.isUrgent
    ? [chooseFirstUrgentPause(quickest), ...URGENT_POLL_MILLISECONDS]
    : POLL_MILLISECONDS;

  const isOwnCommand = instanceIds.some((id) => getsOwnCommand(order, id));
  const pauseBefore = (poll: number): Milliseconds => {
    const interval = intervals[Math.min(poll, intervals.length - 1)] ?? SECOND;
    const isRegular = clock.monotonic() < regularDeadline;
    const deadline = isRegular ? regularDeadline : started + chooseLimitSeconds(options, isOwnCommand) * SECOND;
    return Math.max(0, Math.min(interval, deadline - clock.monotonic()));
  };
  const record = (id: string, outcome: CommandOutcome): void => {
    outcomes.set(id, outcome);
    pendingIds.delete(id);
    if (outcome.kind !== 'finished') return;
    if (clock.monotonic() < regularDeadline) options.punctual.add(id);
    quickest.milliseconds = Math.min(quickest.milliseconds ?? Infinity, clock.monotonic() - sentAt);
  };

  for (let poll = 0; pendingIds.size > 0; poll++) {
    // If the signal aborts, the sleep ends early without an error. `decideOutcome` then reports a timeout for each
    // machine that has no result yet.
    await clock.sleep(pauseBefore(poll), order.signal).catch(() => undefined);
    const undelivered: string[] = [];
    for (const [id, seen] of await pollPending()) {
      const outcome = decideOutcome(options, id, seen);
      if (outcome === undefined) continue;
      record(id, outcome);
      if (seen.kind === 'waiting' && outcome.kind === 'offline') undelivered.push(id);
    }
    if (undelivered.length > 0) onUndelivered(undelivered);
  }
}

/** Whether a machine gets an SSM command of its own, so that it never waits for other machines. */
function getsOwnCommand({ alone }: TimedCommand, instanceId: string): boolean {
  return alone?.has(instanceId) === true;
}

/**
 * Chooses how many seconds to wait for a script that still runs on a machine: the regular limit (`waitSeconds`), or the
 * longer one (`majoritySeconds`) if many machines are late.
 */
function chooseLimitSeconds({ order, punctual, clock, started }: CollectOptions, hasOwnCommand: boolean): number {
  const { instanceIds, waitSeconds, majoritySeconds = waitSeconds } = order;
  if (clock.monotonic() < started + waitSeconds * SECOND) return waitSeconds;
  const peers = instanceIds.filter((id) => getsOwnCommand(order, id) === hasOwnCommand);
  const lateCount = peers.filter((id) => !punctual.has(id)).length;
  // The longer time limit applies only if at least half of the comparable machines are late: those that got a command
  // of their own, such as managers, or else all others. A single late worker never extends the limit, so that the
  // worker can't delay the controller (Safety 17).
  return lateCount * 2 >= peers.length && (lateCount > 1 || hasOwnCommand) ? majoritySeconds : waitSeconds;
}

/**
 * Chooses how long to wait before the first poll for the result of an SSM command that a person waits for: 250 ms less
 * than the quickest command so far has taken, but between 125 and 750 ms.
 */
function chooseFirstUrgentPause({ milliseconds = POLL_MILLISECONDS[0] }: CollectOptions['quickest']): number {
  return Math.max(125, Math.min(750, milliseconds - 250));
}

/** The outcome of an invocation that has ended or has run out of time; `undefined` while it still has time. */
function decideOutcome(options: CollectOptions, id: string, seen: InvocationPoll): CommandOutcome | undefined {
  if (seen.kind === 'ended') return seen.outcome;
  const { clock, order, started } = options;
  const { signal, deliverySeconds, waitSeconds } = order;
  if (signal?.aborted) {
    return { kind: 'timeout', reason: 'the controller has something more urgent to do than to wait' };
  }
  const hasOwnCommand = getsOwnCommand(order, id);
  const limit =
    seen.kind === 'waiting' ? Math.min(deliverySeconds, waitSeconds) : chooseLimitSeconds(options, hasOwnCommand);
  if (clock.monotonic() < started + limit * SECOND) return undefined;
  switch (seen.kind) {
    case 'waiting':
      return { kind: 'offline', reason: `its SSM agent did not take the command within ${limit} s` };
    case 'inProgress':
      return { kind: 'timeout', reason: `no result after ${limit} s` };
    case 'unknown':
      return { kind: 'timeout', reason: `Systems Manager did not show the result within ${limit} s: ${seen.reason}` };
  }
}
