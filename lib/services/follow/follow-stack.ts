import { sleepUntilAborted } from '../../base/clock.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { shortName } from '../docker/service-spec.ts';
import type { StartWatch } from '../model/stack-plan.ts';
import type { DeployTools } from '../model/tools.ts';
import { type ManagerSession, mayPass } from '../swarm/session.ts';
import { readServices, runInWords, type ServiceState } from '../swarm/stack-state.ts';
import type { TroubledService } from './explain-tasks.ts';
import type { WatchOutage } from './outage.ts';
import { withoutSurplus } from './placed.ts';
import {
  failuresOf,
  isRolledBack,
  lacksPlace,
  progressOf,
  type ReadinessDoubt,
  type ServiceProgress,
} from './progress.ts';
import type { ExamineTask, StackReadiness } from './readiness.ts';
import type { FindRoom } from './room.ts';
import { tellSlowStart } from './slow-start.ts';
import { Uptimes } from './uptime.ts';

export interface StackOutcome {
  /** `unfinished`: the time is over. `interrupted`: somebody pressed Ctrl-C. */
  readonly kind: 'running' | 'failed' | 'unfinished' | 'interrupted';
  readonly services: readonly ServiceState[];
  /** Those that want an address. */
  readonly addressed: readonly AddressedService[];
  /** One line for each service that does not run. */
  readonly problems: readonly string[];
  /** The services that have failed, or else those that don't run yet. */
  readonly troubled: readonly TroubledService[];
  /** When the change began, by the clock of the managers. */
  readonly since: number;
}

export interface FollowOptions {
  readonly stack: string;
  /** Milliseconds. */
  readonly limit: number;
  /** When the change began, in monotonic milliseconds. */
  readonly began: number;
  /** `StackPlan.rolledBack`. Any other rollback is a failure. @default those that ended before `began` */
  readonly rolledBack?: ReadonlySet<string>;
  /** Whether there was a change. */
  readonly changed: boolean;
  /** Names of services without the stack's. @default all of the stack */
  readonly only?: ReadonlySet<string>;
  /** The same for those that don't count. @default none */
  readonly except?: readonly string[];
  /** The same for those that count as running only when Swarm no longer watches their update. @default none */
  readonly monitored?: ReadonlySet<string> | undefined;
  /** Ends the waiting. @default Ctrl-C */
  readonly signal?: AbortSignal;
  /** Asks whether tasks without a machine will get one. @default they won't */
  readonly findRoom?: FindRoom;
  /** The same names for those that count as running only when they have ended with exit code 0. @default none */
  readonly ending?: ReadonlySet<string>;
  /** The last line of progress of each service, by its id. Share it between calls. @default none was told */
  readonly told?: Map<string, string>;
  /** By the name of a service without the stack's. @default none needs more than the usual */
  readonly watches?: ReadonlyMap<string, StartWatch>;
  /** Asks a task's machine about its health checks. @default nothing is told about them */
  readonly examine?: ExamineTask;
  /** Share it between calls. @default a healthy task is ready, and each failure counts */
  readonly readiness?: StackReadiness;
  /** Share it between calls. @default a service that is down gets only its line of progress */
  readonly watchOutage?: WatchOutage;
  /** Decides in the place of the services when the waiting ends. It may add to `only`. @returns true to end it */
  steer?(look: StackReading): Promise<boolean>;
}

/** A stack at one moment. Times are by the clock of the managers. */
export interface StackReading {
  /** The services that count. */
  readonly all: readonly FollowedService[];
  readonly stack: readonly ServiceState[];
  readonly since: number;
  readonly now: number;
}

export const POLL_MS = 1_000;

/** Waits until all services of a stack have their present spec and have stayed up, and tells how far they are. */
export async function followStack(
  { clock, person }: Pick<DeployTools, 'clock' | 'person'>,
  session: ManagerSession,
  options: FollowOptions,
): Promise<StackOutcome> {
  const { stack, limit, began, changed, only, except, monitored, findRoom, signal = person.interruption() } = options;
  const counts = (name: string): boolean => only?.has(name) !== false && !except?.includes(name);
  const { told = new Map<string, string>(), ending, steer, watches, examine, readiness } = options;
  const uptimes = new Uptimes();
  const earlierRollbacks = options.rolledBack && new Set(options.rolledBack);
  let runningSince: number | undefined;
  const end = (): 'interrupted' | 'unfinished' | undefined => {
    if (signal.aborted) return 'interrupted';
    return clock.monotonic() - began > limit ? 'unfinished' : undefined;
  };
  for (;;) {
    const read = await readStack(session, stack);
    if (read === undefined) {
      const kind = end();
      if (kind !== undefined) return { kind, ...NO_ANSWER };
      await sleepUntilAborted(clock, POLL_MS, signal);
      await session.reconnect();
      continue;
    }
    const { addressed, at: now } = read;
    const services = read.services.filter(({ name }) => counts(shortName(name, stack)));
    const since = now - (clock.monotonic() - began);
    const isShort = services.some((service) => lacksPlace(service, since));
    const roomOf = isShort ? await findRoom?.(services) : undefined;
    const moment = { stack: read.services, since, now };
    const all: FollowedService[] = [];
    for (const service of services) {
      const { id, name } = service;
      if (!isRolledBack(service)) earlierRollbacks?.delete(id);
      const wishes = {
        isMonitored: monitored?.has(shortName(name, stack)) === true,
        mustEnd: ending?.has(shortName(name, stack)) === true,
        wantsRollback: earlierRollbacks?.has(id),
        newDisks: watches?.get(shortName(name, stack))?.newDisks,
        doubt: await readiness?.doubtOf(service, moment),
        excuse: await readiness?.excuseOf(service, moment),
      };
      const progress = progressOf(service, { since, now, room: roomOf?.(name), ...wishes });
      all.push({ service, progress, missing: uptimes.missing(service, now), doubt: wishes.doubt });
    }
    for (const { service, progress } of all) {
      // The caller reports a failure, with its causes.
      if (progress.kind === 'failed') continue;
      const line = progressLine(service, progress, stack);
      const name = shortName(service.name, stack);
      if (told.get(service.id) !== line) {
        const state = progress.kind === 'running' ? 'over' : undefined;
        // Replicas without room are a result.
        person.tell(state && service.surplus ? line : { kind: 'progress', text: line, subject: name, state });
      }
      told.set(service.id, line);
      await tellSlowStart(person, service, { name, limit: watches?.get(name)?.startLimit, now, told, examine });
      const isDown = progress.kind === 'waiting' && service.running === 0 && !service.runsOnce;
      await options.watchOutage?.(service, isDown ? (progress.reason ?? 'no task is ready') : undefined);
    }
    const result = (kind: StackOutcome['kind']): StackOutcome => {
      const troubles = all.flatMap((one) => troubleOf(one, since) ?? []);
      const failed = all.filter(({ progress }) => progress.kind === 'failed').map(({ service }) => service);
      const troubled = troubles.filter(({ service }) => kind !== 'failed' || failed.includes(service));
      const problems = troubled.map(({ service, reason }) => `${service.name}: ${reason}`);
      return { kind, services, addressed, problems, troubled, since };
    };
    if (await steer?.({ all, ...moment })) return result(signal.aborted ? 'interrupted' : 'failed');
    if (steer === undefined && all.some(({ progress }) => progress.kind === 'failed')) return result('failed');
    if (steer === undefined && all.every(({ progress }) => progress.kind === 'running'))
      runningSince ??= clock.monotonic();
    else runningSince = undefined;
    const missing = Math.max(0, ...all.map((one) => one.missing));
    if (runningSince !== undefined && missing === 0) {
      const text = `${stack} runs after ${Math.round((runningSince - began) / 1000)} s.`;
      if (changed && only === undefined) person.tell({ kind: 'progress', text, state: 'over' });
      return result('running');
    }
    const kind = end();
    if (kind !== undefined) return result(kind);
    await sleepUntilAborted(clock, runningSince === undefined ? POLL_MS : Math.min(POLL_MS, missing), signal);
  }
}

const NO_ANSWER = { services: [], addressed: [], problems: ['no manager answers'], troubled: [], since: 0 };

/** @returns `undefined` if this manager can't answer at the moment */
export async function readStack(session: ManagerSession, stack: string | undefined) {
  try {
    const read = await readServices(session, stack);
    return { ...read, services: read.services.map(withoutSurplus) };
  } catch (error) {
    if (mayPass(error)) return undefined;
    throw error;
  }
}

function progressLine(service: ServiceState, progress: ServiceProgress, stack: string): string {
  const { name, running, desired, mode, surplus } = service;
  const verb = mode === 'job' ? 'completed' : 'running';
  const reason = progress.kind === 'running' ? surplus && `no machine has room for ${surplus} more` : progress.reason;
  const state = service.runsOnce ? runInWords(service) : `${Math.min(running, desired)} of ${desired} ${verb}`;
  const count = `${shortName(name, stack)}: ${service.jobLabels && desired === 0 ? 'scheduled' : state}`;
  return reason === undefined ? count : `${count}; ${reason}`;
}

export function troubleOf({ service, progress, missing }: FollowedService, since: number): TroubledService | undefined {
  if (progress.kind === 'running' && missing === 0) return undefined;
  const { tasks, running, desired } = service;
  const reason = progress.kind === 'running' ? 'its tasks have not stayed up long enough yet' : progress.reason;
  const earlier = progress.kind === 'failed' ? failuresOf(service, service.update?.startedAt ?? since) : [];
  const task =
    failuresOf(service, since)[0] ??
    earlier[0] ??
    tasks.find(({ wanted, state }) => wanted && (service.runsOnce || state !== 'running') && state !== 'complete') ??
    tasks.find(({ state, isOutdated }) => state === 'failed' && !isOutdated);
  return {
    service,
    reason: reason ?? (service.runsOnce ? 'it has not ended yet' : `${running} of ${desired} tasks run`),
    task,
  };
}

/** A service during a deployment. */
export interface FollowedService {
  readonly service: ServiceState;
  readonly progress: ServiceProgress;
  /** For how many more milliseconds its tasks must stay up. */
  readonly missing: number;
  readonly doubt?: ReadinessDoubt | undefined;
}
