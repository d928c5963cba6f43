import { randomBytes } from 'node:crypto';
import { SESSION_FACTS } from '../../aws/ssm/documents/session-document.ts';
import { SECOND } from '../../base/time.ts';
import { pollUntilDecided } from '../../base/waiting.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { OperateError } from '../../operate/errors.ts';
import type { ManagerTimeouts } from '../../operate/manager-timeouts.ts';
import type { Operator } from '../../operate/operator.ts';
import { runningManagers } from '../../operate/running-managers.ts';
import { readMachines } from '../../operate/situation.ts';
import { agreeOnSecret } from './encryption.ts';
import {
  createSessionAsker,
  type RunStep,
  readStepOutput,
  SessionError,
  type StepParameters,
} from './session-steps.ts';

/** How long to wait for a new Swarm leader. An election takes up to 19 s, and the engines need longer to notice it. */
export const ELECTION_MS = 45 * SECOND;
export const MANAGER_RETRY_MS = 2 * SECOND;
const STEP_SECONDS = 30;

/** A session on one machine. */
export interface SessionConnection {
  readonly ask: ReturnType<typeof createSessionAsker>;
  close(): Promise<void>;
}

/**
 * Creates the error with which a command gives up because no manager answers. If the command has begun to change a
 * stack, `orUnfinished` replaces the error's advice with a description of what still runs.
 */
export function createNoManagerError(reason: string): OperateError {
  const remedy = 'Only this command has stopped: running services and the controller continue. See `everswarm status`.';
  return new OperateError('NoWorkingManager', `no manager can answer: ${reason}`, remedy);
}

export function isNoManager(error: unknown): error is OperateError & { readonly code: 'NoWorkingManager' } {
  return error instanceof OperateError && error.code === 'NoWorkingManager';
}

/**
 * Awaits a change of a stack. If no manager answers, it throws an error whose advice is the text `state`, which tells
 * the user what has stopped and what still runs.
 */
export async function orUnfinished<T>(work: Promise<T>, state: string): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw isNoManager(error) ? new OperateError('StackUnfinished', error.message, state) : error;
  }
}

/**
 * Connects to a manager. Keeps trying until the command's timeout, and at least for the duration of an election.
 * @param since when the managers stopped answering, as a time of `clock.monotonic()`
 * @throws OperateError `NoWorkingManager`, `CommandRefused`; AWS's errors
 */
export async function connectToManager(
  operator: Operator & { readonly timeouts: ManagerTimeouts },
  known: Cluster,
  since = operator.clock.monotonic(),
): Promise<SessionConnection> {
  const { clock, timeouts } = operator;
  const tryToConnect = async (attempt: number): Promise<SessionConnection | undefined> => {
    const managers = runningManagers(attempt === 1 ? known : await readMachines(operator));
    timeouts.noteManagers(managers);
    const began = clock.monotonic();
    const opened = await openFirstSession(operator, managers);
    if ('ask' in opened) {
      timeouts.noteOpening(clock.monotonic() - began);
      return opened;
    }
    const reason = opened.reasons.join('; ') || 'no machine of a manager is running';
    if (timeouts.left === 0 && clock.monotonic() > since + ELECTION_MS) throw createNoManagerError(reason);
    timeouts.tell(reason);
    timeouts.noteLate();
    return undefined;
  };
  return await pollUntilDecided(tryToConnect, { clock, interval: MANAGER_RETRY_MS });
}

/**
 * Opens a session on all these managers, and uses the one that answers first.
 * @param options `signal` ends the wait for any answer
 */
export async function openFirstSession(
  { run, timeouts }: Operator,
  managers: readonly string[],
  { first = 'open', signal }: { readonly first?: 'open' | 'open-any'; readonly signal?: AbortSignal } = {},
): Promise<SessionConnection | { readonly reasons: readonly string[] }> {
  const session = randomBytes(16).toString('hex');
  const send = async (id: string, step: StepParameters, seconds: number, signal?: AbortSignal) => {
    const minimumSeconds = timeouts?.secondsFor(id) ?? 0;
    const offline = timeouts?.network.givenUp;
    const outcomes = await run({
      document: 'session',
      instanceIds: [id],
      parameters: { session, ...step },
      deliverySeconds: Math.max(minimumSeconds, SESSION_FACTS.deliverySeconds),
      waitSeconds: Math.max(minimumSeconds, seconds),
      isUrgent: step['step'] === 'run' || step['step'] === 'open',
      signal: signal ?? offline,
    });
    // Without a network, a missing answer says nothing about the manager.
    if (outcomes.get(id)?.kind !== 'finished') timeouts?.network.givenUp.throwIfAborted();
    return readStepOutput(id, outcomes.get(id));
  };
  const slowerManagers = new AbortController();
  const withKeys: string[] = [];
  const opening = managers.map(async (id) => {
    const output = await send(id, { step: first }, STEP_SECONDS, signal ?? slowerManagers.signal);
    const agreement = agreeOnSecret(output.trim());
    withKeys.push(id);
    if (agreement === undefined) throw new SessionError(id, 'its answer is not a public key');
    return { id, agreement };
  });
  try {
    const { id, agreement } = await Promise.any(opening);
    const runStep: RunStep = (step, seconds = STEP_SECONDS) => send(id, step, seconds, signal);
    return {
      ask: createSessionAsker(runStep, { ...agreement, instanceId: id, maxPages: first === 'open' ? Infinity : 1 }),
      async close() {
        slowerManagers.abort();
        await Promise.allSettled(opening);
        // Tells the machines to delete the session's keys, without waiting for an answer. If that fails, they delete
        // the keys later by themselves.
        await run({
          document: 'session',
          instanceIds: withKeys,
          parameters: { session, step: 'close' },
          waitSeconds: 0,
        });
      },
    };
  } catch (error) {
    if (!(error instanceof AggregateError)) throw error;
    const bug = error.errors.find((one) => !(one instanceof SessionError));
    if (bug !== undefined) throw bug;
    return { reasons: error.errors.map(({ message }) => String(message)) };
  }
}
