import { isAwsError } from '../aws/errors.ts';
import type { EventRecord } from '../aws/store/events.ts';
import { invokeReconciler } from '../aws/wake.ts';
import { shortList } from '../base/text/few.ts';
import { SECOND, type Timestamp } from '../base/time.ts';
import { pollUntil } from '../base/waiting.ts';
import type { Pause } from '../cluster/records.ts';
import { isRequestedCheck } from '../controller/loop/events/requested-check.ts';
import { wakeController } from './change/proposal.ts';
import { logDecision, type Operator } from './operator.ts';
import { pauseWarning } from './pause.ts';

export interface WakeOutcome {
  /** False if invoking the controller failed. It then runs by its schedule within a minute. */
  readonly invoked: boolean;
  /**
   * The fixed IP addresses, or groups with their zones, for which a machine's launch has failed and is now retried at
   * once.
   */
  readonly retried: readonly string[];
  /** Set if the controller is paused, so that it only checks the cluster and repairs nothing. */
  readonly pause?: Pause;
}

/**
 * Makes the controller check the cluster now, and retry failed launches of machines. If the controller is already
 * running, it checks once more afterwards.
 */
export async function reconcileNow(operator: Operator): Promise<WakeOutcome> {
  const { store, by, cluster, clock } = operator;
  const { records } = await store.load();
  const failed = [...records.launches.values()].filter(
    ({ state, failures, confirmedAt }) => confirmedAt === undefined && (state === 'failed' || failures > 0),
  );
  const retried = failed.map(({ slot }) => slot);
  const generations = Object.fromEntries(failed.map(({ slot, generation }) => [slot, generation]));
  await store.setRetry({ by, generations, at: clock.now() });
  const reason =
    retried.length === 0 ? 'requested a pass' : `requested a pass and a new launch for ${shortList(retried)}`;
  await logDecision(operator, { kind: 'woken', name: 'reconcile', subject: cluster, reason });
  return { invoked: await wakeController(operator), retried, ...(records.pause && { pause: records.pause }) };
}

/** A check of a healthy cluster takes about two seconds, and the viewer of the dashboard waits for the answer. */
const CHECK_TIMEOUT = 10 * SECOND;
const MAX_RECENT_EVENTS = 50;

/** Waits briefly for the event in which the controller answers a request that was made at the time `since`. */
export function awaitRequestedCheck({ store, clock }: Operator, since: Timestamp): Promise<EventRecord | undefined> {
  const findCheck = async () => (await store.events(MAX_RECENT_EVENTS, since)).find(isRequestedCheck);
  return pollUntil(findCheck, { clock, interval: SECOND / 2, deadline: clock.monotonic() + CHECK_TIMEOUT });
}

/**
 * Invokes the controller and changes nothing else, so that people who may only deploy services can do it, too.
 * @returns false if the invocation failed; then the controller runs by its schedule within a minute
 */
export async function startPass({ aws, reconcileFunction }: Pick<Operator, 'aws' | 'reconcileFunction'>) {
  try {
    await invokeReconciler({ lambda: aws.lambda, reconcileFunction }, 'everswarm.deploy');
    return true;
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return false;
  }
}

/** Says in complete sentences what happens after a request to run the controller. */
export function wokenInWords({ invoked, retried, pause }: WakeOutcome): string {
  if (pause !== undefined) return `Nothing will be repaired, because ${pauseWarning(pause)}`;
  const pass = invoked
    ? 'The controller is checking the cluster now.'
    : "Can't invoke the controller. It checks the cluster by itself within a minute.";
  return retried.length === 0 ? pass : `${pass} It repeats the failed launch for ${shortList(retried)} at once.`;
}
