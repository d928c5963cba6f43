import { randomBytes } from 'node:crypto';
import type * as z from 'zod';
import type { Cluster } from '../../cluster/cluster.ts';
import { OperateError, refuseWithoutSwarm } from '../../operate/errors.ts';
import type { Operator } from '../../operate/operator.ts';
import { runningManagers, runningSwarmMachines } from '../../operate/running-managers.ts';
import { readMachines } from '../../operate/situation.ts';
import { agreeWith } from './encryption.ts';
import type { SessionRequest } from './requests.ts';
import { askThrough, outputOf, type RunStep, SessionError, type StepParameters } from './session-steps.ts';

export { SessionError };

/**
 * An encrypted connection to the Docker Engine of a manager. It needs only Systems Manager: no port, no SSH, no VPN.
 * `templates/README.md` describes the protocol.
 */
export interface ManagerSession {
  /**
   * Sends a request and returns the answer.
   * @param waitSeconds how long a working manager may need. For a dead one, Systems Manager reports the command as running
   * until the document's time limit. @default 30
   * @throws SessionError if the manager no longer answers. Then it is unknown whether it carried out the request.
   * @throws OperateError `EngineRefused` if the engine refuses the request
   */
  ask<T extends z.ZodType>(request: SessionRequest, answer: T, waitSeconds?: number): Promise<z.output<T>>;
  /** Connects to the manager that answers first now. @throws as `withSession` */
  reconnect(): Promise<void>;
  /** True if it has connected again since its last plan, and so lacks the manager's notes of it. @default false */
  hasLostPlan?(): boolean;
  /** The milliseconds since it has sent a request. @default unknown */
  idleFor?(): number;
  /** The Swarm's running machines when it first connected. @default unknown */
  readonly machines?: readonly string[];
}

/** Whether another manager may answer, or this one later, e.g. after an election. */
export function mayPass(error: unknown): boolean {
  return error instanceof SessionError || (error instanceof OperateError && error.code === 'EngineRefused');
}

/** Sends a request that can be repeated. If its manager or the leader is lost, it waits for the election. */
export async function withAnyManager<T>(
  { session, clock }: { readonly session: ManagerSession; readonly clock: Operator['clock'] },
  request: () => Promise<T>,
  patience = ELECTION_MS,
): Promise<T> {
  let deadline: number | undefined;
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!mayPass(error) || (deadline !== undefined && clock.monotonic() > deadline)) throw error;
    }
    if (deadline !== undefined) await clock.sleep(RETRY_MS);
    await session.reconnect();
    deadline ??= clock.monotonic() + patience;
  }
}

/** An election takes up to 19 s, and the engines need some seconds more to notice it. */
export const ELECTION_MS = 45_000;
const RETRY_MS = 2_000;

const STEP_SECONDS = 30;

/**
 * Connects to the manager that answers first, while `use` runs. Waits for an election. Afterwards, the managers delete the
 * keys and files of the session. If this program is killed, they do it after an hour.
 * @param waiting called once if no manager can answer yet
 * @throws OperateError `NoSwarm`, `NoWorkingManager`; AWS's errors
 */
export async function withSession<T>(
  operator: Operator,
  use: (session: ManagerSession) => Promise<T>,
  waiting?: (reason: string) => void,
): Promise<T> {
  const session = await openSession(operator, waiting);
  try {
    await session.connected;
    return await use(session);
  } finally {
    await session[Symbol.asyncDispose]();
  }
}

/**
 * `withSession` for `await using`. It returns when it knows the machines, so the caller can read AWS while a manager
 * answers. If none does, `connected` and each request fail as `withSession` does.
 */
export async function openSession(
  operator: Operator,
  waiting?: (reason: string) => void,
): Promise<ManagerSession & AsyncDisposable & { readonly connected: Promise<unknown> }> {
  const cluster = await readMachines(operator);
  refuseWithoutSwarm(cluster);
  const connected = connect(operator, cluster, waiting);
  // Until a request awaits it, an error must not count as unhandled.
  void Promise.allSettled([connected]);
  let connection = connected;
  let plannedOn: Promise<SessionConnection> | undefined;
  let askedAt = operator.clock.monotonic();
  const close = () =>
    connection.then(
      (open) => open.close(),
      () => undefined,
    );
  return {
    connected,
    async ask(request, answer, waitSeconds) {
      if (request.action === 'plan') plannedOn = connection;
      askedAt = operator.clock.monotonic();
      return await (await connection).ask(request, answer, waitSeconds);
    },
    machines: runningSwarmMachines(cluster),
    idleFor: () => operator.clock.monotonic() - askedAt,
    hasLostPlan: () => plannedOn !== undefined && plannedOn !== connection,
    async reconnect() {
      await close();
      connection = Promise.resolve(await connect(operator, await readMachines(operator)));
    },
    [Symbol.asyncDispose]: close,
  };
}

/**
 * Connects to one machine of the Swarm, also a worker, while `use` runs. Don't trust a worker's answers.
 * @returns `undefined` if the machine doesn't answer, or its answer makes no sense
 */
export async function onMachine<T>(
  operator: Operator,
  instanceId: string,
  use: (session: ManagerSession) => Promise<T>,
): Promise<T | undefined> {
  return await useOnce(await open(operator, [instanceId], { first: 'open-any' }), use);
}

/**
 * Connects to one machine of the Swarm until `close`. `machine-sessions.ts` keeps such connections.
 * @returns `undefined` if the machine doesn't answer
 */
export async function connectTo(
  operator: Operator,
  instanceId: string,
  signal: AbortSignal,
): Promise<SessionConnection | undefined> {
  const opened = await open(operator, [instanceId], { first: 'open-any', signal });
  return 'ask' in opened ? opened : undefined;
}

/** As `onMachine`, for the manager that answers first. It doesn't wait for an election. */
export async function onAnyManager<T>(
  operator: Operator,
  managers: readonly string[],
  use: (session: ManagerSession) => Promise<T>,
): Promise<T | undefined> {
  return await open(operator, managers).then((opened) => useOnce(opened, use), unlessRefused);
}

/** For a question that may stay without an answer, because a role of the user's own may not allow it. */
export function unlessRefused(error: unknown): undefined {
  if (error instanceof OperateError && error.code === 'CommandRefused') return undefined;
  throw error;
}

async function useOnce<T>(
  opened: Awaited<ReturnType<typeof open>>,
  use: (session: ManagerSession) => Promise<T>,
): Promise<T | undefined> {
  if (!('ask' in opened)) return undefined;
  try {
    return await use({ ask: opened.ask, reconnect: () => Promise.reject(new Error('this session has one machine')) });
  } catch {
    // A worker chooses its key and its answer, so it can cause any error of decryption and parsing.
    return undefined;
  } finally {
    await opened.close();
  }
}

export interface SessionConnection extends Pick<ManagerSession, 'ask'> {
  close(): Promise<void>;
}

async function connect(
  operator: Operator,
  known: Cluster,
  waiting?: (reason: string) => void,
): Promise<SessionConnection> {
  const { clock } = operator;
  const deadline = clock.monotonic() + ELECTION_MS;
  for (let attempt = 0; ; attempt++) {
    const cluster = attempt === 0 ? known : await readMachines(operator);
    const opened = await open(operator, runningManagers(cluster));
    if ('ask' in opened) return opened;
    const reason = opened.reasons.join('; ') || 'no machine of a manager is running';
    if (clock.monotonic() > deadline) {
      throw new OperateError('NoWorkingManager', `no manager can answer: ${reason}`, 'See `everswarm status`.');
    }
    if (attempt === 0) waiting?.(reason);
    await clock.sleep(RETRY_MS);
  }
}

/**
 * Opens a session on all these managers, and uses the one that answers first.
 * @param options `signal` ends the wait for any answer
 */
async function open(
  { run }: Operator,
  managers: readonly string[],
  { first = 'open', signal }: { readonly first?: 'open' | 'open-any'; readonly signal?: AbortSignal } = {},
): Promise<SessionConnection | { readonly reasons: readonly string[] }> {
  const session = randomBytes(16).toString('hex');
  const send = (instanceIds: readonly string[], step: StepParameters, waitSeconds: number, signal?: AbortSignal) => {
    const isUrgent = step['step'] === 'run' || step['step'] === 'open';
    return run({ document: 'session', instanceIds, parameters: { session, ...step }, waitSeconds, signal, isUrgent });
  };
  const slow = new AbortController();
  const withKeys: string[] = [];
  const opening = managers.map(async (id) => {
    const outcomes = await send([id], { step: first }, STEP_SECONDS, signal ?? slow.signal);
    const agreement = agreeWith(outputOf(id, outcomes.get(id)).trim());
    withKeys.push(id);
    if (agreement === undefined) throw new SessionError(id, 'its answer is not a public key');
    return { id, agreement };
  });
  try {
    const { id, agreement } = await Promise.any(opening);
    const runStep: RunStep = async (step, waitSeconds = STEP_SECONDS) =>
      outputOf(id, (await send([id], step, waitSeconds, signal)).get(id));
    return {
      ask: askThrough(runStep, { ...agreement, instanceId: id, mostPages: first === 'open' ? Infinity : 1 }),
      async close() {
        slow.abort();
        await Promise.allSettled(opening);
        // If this fails, the machines delete the session later.
        await send(withKeys, { step: 'close' }, 0);
      },
    };
  } catch (error) {
    if (!(error instanceof AggregateError)) throw error;
    const bug = error.errors.find((one) => !(one instanceof SessionError));
    if (bug !== undefined) throw bug;
    return { reasons: error.errors.map(({ message }) => String(message)) };
  }
}
