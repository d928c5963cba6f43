import { once } from 'node:events';
import { denialIn } from '../../aws/errors.ts';
import { MINUTE, type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import { pollUntil } from '../../base/waiting.ts';
import { assignServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { routesByService } from '../../cluster/addresses/last-address.ts';
import type { ServiceAddress } from '../../cluster/addresses/service-address.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { addressOverview } from '../../operate/addresses/address-overview.ts';
import { OperateError } from '../../operate/errors.ts';
import type { Operator } from '../../operate/operator.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import type { RefusedConnectionCause } from '../follow/diagnosis.ts';
import type { FollowOptions } from '../follow/follow-stack.ts';
import { isOverdue, type WaitLimit } from '../follow/stopping.ts';
import type { Dialogue } from '../model/dialogue.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { DeployTools } from '../model/tools.ts';
import { addressNotes } from './address-notes.ts';
import { isLeaking, isShutOut, requestServiceUrl } from './ask-address.ts';

export interface AddressOutcome {
  /**
   * `failed`: a service is broken. `stuck`: waiting doesn't help. `unfinished`: the timeout has passed. `disturbed`: a
   * task has ended meanwhile. `interrupted`: somebody pressed Ctrl-C.
   */
  readonly kind: 'answering' | 'failed' | 'stuck' | 'unfinished' | 'disturbed' | 'interrupted';
  readonly addresses: readonly FollowedAddress[];
}

interface AddressTools extends Pick<DeployTools, 'clock' | 'requestPage'> {
  readonly person: Omit<Dialogue, 'confirm'>;
}

interface AddressOptions extends WaitLimit, Pick<FollowOptions, 'stack' | 'changed'> {
  /** The load balancer; `undefined` if the cluster's own proxy serves the services. */
  readonly ingress: IngressDeployment | undefined;
  readonly services: readonly AddressedService[];
  /** Whether the stack has several services, so that one may fail until another is ready. @default false */
  readonly hasSeveralServices?: boolean;
  /** When the change began, by the clock of the managers. @default no service is new */
  readonly since?: Timestamp;
  /**
   * For how long a starting service may answer with HTTP 502, 503 or 504 (`NOT_YET`). @default until the command's
   * timeout
   */
  startTimeoutOf?(service: string): Milliseconds;
  /**
   * How long the new tasks have already run before the first check of the URLs. That time is deducted from the time
   * that they get to start.
   * @default 0
   */
  readonly upFor?: Milliseconds;
  /** Checks the URLs in a cluster without a load balancer, and returns the results by the id of the service. */
  askSites?(): Promise<ReadonlyMap<string, FollowedAddress>>;
  /** Receives the result of each check of a URL. */
  onLook?(address: FollowedAddress): Promise<void>;
  /** Asks whether the tasks still run. @default they do */
  runsStill?(): Promise<boolean>;
  /** Asks why a service refuses connections to this port of its containers. @default it stays unknown */
  whyDeaf?(service: string, port: number): Promise<RefusedConnectionCause | undefined>;
}

const POLL_MS = SECOND;
/** The pause between checks without a load balancer. It is longer, because each check is a command on a manager. */
const VISIT_MS = 2 * SECOND;
/**
 * The calls per second that this command may make to the API for load balancers. AWS allows 10, and the controller
 * needs the rest.
 */
const CALLS_PER_POLL = 4;
/**
 * The AWS calls that each check of the load balancer makes, in addition to one call per service: it lists the target
 * groups, and the rules of up to two listeners.
 */
const LISTS = 3;
/**
 * How long a URL may show a problem that waiting doesn't normally solve. A changed rule or certificate of a load
 * balancer can need some seconds to take effect.
 */
const STUCK_MS = 10 * SECOND;
/** How long a service may look broken while it starts. */
const BROKEN_MS = 10 * SECOND;
/**
 * How long a service may answer with errors if the stack has other services, because one of them may be a database that
 * is still creating its files.
 */
const BROKEN_BESIDE_OTHERS_MS = MINUTE;
/** How long a new service may answer with errors if it fails AWS's health checks, too. It may be filling its database. */
const BROKEN_AT_FIRST_MS = 5 * MINUTE;
/** The HTTP statuses with which servers and proxies answer while they start. */
const NOT_YET: ReadonlySet<number> = new Set([502, 503, 504]);
/** The time between two checks of whether the tasks still run, while the command waits for the URLs. */
const TASKS_MS = 5 * SECOND;
/** How long the load balancer needs to notice that new tasks fail, which takes two of its health checks. */
const NOTICE_MS = 15 * SECOND;

/** Waits until these services answer at their URLs, and tells the person what it still waits for. */
export async function followAddresses(
  world: AddressTools,
  operator: Pick<Operator, 'observeBalancer' | 'aws' | 'reconcileFunction'>,
  options: AddressOptions,
): Promise<AddressOutcome> {
  const { services, ingress } = options;
  const { clock, person } = world;
  const signal = person.interruption();
  const interrupted = once(signal, 'abort').then(() => undefined);
  const pause = ingress === undefined ? VISIT_MS : POLL_MS * Math.ceil((LISTS + services.length) / CALLS_PER_POLL);
  const look = createAddressChecker(world, operator, options);
  const lookUnlessInterrupted = () => (signal.aborted ? undefined : Promise.race([look(), interrupted]));
  const decide = createDecider(world, options);
  const lastReasons = new Map<string, string>();
  let last: readonly FollowedAddress[] | undefined;
  const interruptedOutcome = (): AddressOutcome => ({ kind: 'interrupted', addresses: last ?? [] });
  const checkOutcome = async (): Promise<AddressOutcome | undefined> => {
    const looks = await lookUnlessInterrupted();
    if (looks === undefined) return interruptedOutcome();
    const addresses = looks.map(({ address }) => address);
    // Wakes the controller once if a URL is not set up yet, because the controller's last run may have missed a service
    // that was just being created.
    if (ingress && last === undefined && addresses.some(({ state }) => state === 'opening')) await startPass(operator);
    last = addresses;
    tellNewReasons(world, addresses, lastReasons);
    const kind = await decide(looks);
    return kind === undefined ? undefined : { kind, addresses };
  };
  return (await pollUntil(checkOutcome, { clock, interval: pause, signal })) ?? interruptedOutcome();
}

/** Creates a function that decides after each check how the waiting ends. It returns `undefined` to keep waiting. */
function createDecider(world: AddressTools, options: AddressOptions) {
  const { clock } = world;
  const { began, changed } = options;
  // The times below count from the beginning of the change. `hopedAt` is the last time at which a URL had a problem
  // that waiting could solve.
  let hopedAt = clock.monotonic() - began;
  const noticedAt = changed ? hopedAt + NOTICE_MS : 0;
  const tasksRun = createTaskChecker(options, hopedAt);
  return async (looks: readonly AddressLook[]): Promise<AddressOutcome['kind'] | undefined> => {
    const addresses = looks.map(({ address }) => address);
    const elapsed = clock.monotonic() - began;
    if (!(await tasksRun(elapsed))) return 'disturbed';
    const awaited = addresses.filter((one) => !isAddressSettled(one) || (isShutOut(one) && elapsed < noticedAt));
    if (awaited.length === 0) {
      tellAnswering(world, addresses, { ...options, elapsed });
      return 'answering';
    }
    if (looks.some(({ isBroken }) => isBroken)) return 'failed';
    for (const address of addresses) await options.onLook?.(address);
    if (awaited.some(({ isStuck }) => !isStuck)) hopedAt = elapsed;
    if (elapsed - hopedAt >= STUCK_MS) return 'stuck';
    return isOverdue(options, clock.monotonic()) ? 'unfinished' : undefined;
  };
}

/** Whether a release can stop waiting for a URL: the URL answers, or it could not be checked in time (`isExcused`). */
export function isAddressSettled({ answers, isExcused }: FollowedAddress): boolean {
  return answers || isExcused === true;
}

/**
 * Tells the person why a service doesn't answer, if the reason is new.
 * @param lastReasons the last reason of each service
 */
function tellNewReasons(
  { person }: AddressTools,
  addresses: readonly FollowedAddress[],
  lastReasons: Map<string, string>,
): void {
  for (const { service, reason = '', answers, isExcused } of addresses) {
    if (!answers && !isExcused && lastReasons.get(service) !== reason)
      person.tell({ kind: 'progress', text: `${service}: ${reason}` });
    lastReasons.set(service, reason);
  }
}

function tellAnswering(
  { person }: AddressTools,
  addresses: readonly FollowedAddress[],
  { stack, ingress, changed, elapsed }: AddressOptions & { readonly elapsed: number },
): void {
  const text = `${stack} answers after ${Math.round(elapsed / SECOND)} s.`;
  const unchecked = addresses.filter(({ isChecked }) => !isChecked);
  for (const note of addressNotes(addresses, ingress)) person.tell({ kind: 'text', lead: 'note: ', text: note });
  if (changed && unchecked.length === 0 && addresses.length > 0) person.tell({ kind: 'progress', text, state: 'over' });
}

/** Returns a function that says whether the tasks still run. It asks a manager at most once in `TASKS_MS`. */
function createTaskChecker({ runsStill = async () => true }: AddressOptions, start: number) {
  let checkedAt = start;
  return async (elapsed: number): Promise<boolean> => {
    if (elapsed - checkedAt < TASKS_MS) return true;
    checkedAt = elapsed;
    return await runsStill();
  };
}

interface AddressLook {
  readonly address: FollowedAddress;
  /** True if the URL has been failing for too long for a service that is merely starting. */
  readonly isBroken: boolean;
}

/** Identifies the service behind a URL. It has a published port only if a load balancer serves it. */
type AddressKey = Pick<ServiceAddress, 'service' | 'serviceId'> & { readonly port?: number };

/** What earlier checks of a URL have found. The times are those of `clock.monotonic()`. */
interface History {
  last?: FollowedAddress;
  deafness?: { readonly at: number; readonly found: RefusedConnectionCause | undefined } | undefined;
  brokenSince?: number | undefined;
  downSince?: number | undefined;
}

/** Creates a function that checks all URLs once, and remembers the results for its next call. */
function createAddressChecker(
  world: AddressTools,
  operator: Pick<Operator, 'observeBalancer'>,
  options: AddressOptions,
): () => Promise<readonly AddressLook[]> {
  const {
    ingress,
    services,
    hasSeveralServices,
    since = Infinity,
    upFor = 0,
    whyDeaf,
    startTimeoutOf,
    askSites,
  } = options;
  const { clock } = world;
  const ids = services.map(({ id }) => id);
  const histories = new Map<string, History>();
  const explainRefusal = async ({ service, serviceId, port }: AddressKey, history: History) => {
    if (history.deafness !== undefined && clock.monotonic() - history.deafness.at < BROKEN_MS) return history.deafness;
    const target = services
      .find(({ id }) => id === serviceId)
      ?.ports.find(({ published }) => published === port)?.target;
    const found = target === undefined ? undefined : await whyDeaf?.(service, target);
    return { at: clock.monotonic(), found };
  };
  const errorTimeoutOf = ({ serviceId }: AddressKey, { targets }: FollowedAddress): number => {
    const isNew = services.some(({ id, createdAt }) => id === serviceId && createdAt >= since);
    if (isNew && targets?.healthy === 0) return BROKEN_AT_FIRST_MS;
    return hasSeveralServices ? BROKEN_BESIDE_OTHERS_MS - upFor : BROKEN_MS;
  };
  const judge = async (address: AddressKey, asked: FollowedAddress, isUnhealthy: boolean): Promise<AddressLook> => {
    const history = histories.get(address.serviceId) ?? {};
    histories.set(address.serviceId, history);
    // If the manager that checks the URL doesn't answer, that neither confirms a failure of the URL nor ends it.
    if (ingress === undefined && asked.state === 'unknown') return { address: asked, isBroken: false };
    // One lost request must not turn an earlier HTTP error of the URL into a success that is merely "not checked".
    const now = asked.answers && !asked.isChecked && history.last?.errorStatus !== undefined ? history.last : asked;
    history.last = now;
    const { answers, errorStatus, isDeaf } = now;
    const isSilent = !answers && errorStatus === undefined && (isDeaf || isUnhealthy);
    history.deafness = isSilent ? await explainRefusal(address, history) : undefined;
    const { found, at = clock.monotonic() } = history.deafness ?? {};
    const timeouts = {
      withErrors: errorTimeoutOf(address, asked),
      whileStarting: (startTimeoutOf?.(address.service) ?? Infinity) - upFor,
    };
    const isBroken = noteTrouble(history, at, timeouts);
    return { address: found === undefined ? now : { ...now, reason: found.reason }, isBroken };
  };
  if (ingress === undefined) {
    return async () => {
      const sites = [...((await askSites?.()) ?? [])];
      return await Promise.all(sites.map(([serviceId, one]) => judge({ serviceId, service: one.service }, one, false)));
    };
  }
  return async () => {
    const balancer = await operator.observeBalancer(ingress, ids);
    const denial = balancer.seen ? undefined : denialIn(balancer.reason);
    if (denial !== undefined) throw denial;
    const { addresses } = assignServiceAddresses(
      services,
      balancer.seen ? balancer.value : undefined,
      ingress.secureHosts,
    );
    const routes = balancer.seen ? routesByService(balancer.value) : undefined;
    return await Promise.all(
      addresses.map(async (address) => {
        const asked = await requestServiceUrl(
          world,
          { address, seen: addressOverview(address, ingress, balancer) },
          ingress,
        );
        const isUnhealthy = routes?.get(address.serviceId)?.targets.some(({ state }) => state === 'unhealthy') === true;
        return await judge(address, asked, isUnhealthy);
      }),
    );
  };
}

/**
 * Records since when a URL has been failing in its present way. Returns true if that is too long for a service that is
 * merely starting.
 */
function noteTrouble(
  history: History,
  at: number,
  timeouts: { readonly withErrors: number; readonly whileStarting: number },
): boolean {
  const status = history.last?.errorStatus;
  const hasError = status !== undefined && !NOT_YET.has(status);
  const hasMistake = hasError || history.deafness?.found?.isMistake;
  history.brokenSince = hasMistake ? (history.brokenSince ?? at) : undefined;
  const isDown = status !== undefined || history.last?.isDown;
  history.downSince = isDown ? (history.downSince ?? at) : undefined;
  const brokenFor = at - (history.brokenSince ?? at);
  const downFor = at - (history.downSince ?? at);
  if (hasError) return brokenFor >= timeouts.withErrors;
  return brokenFor >= BROKEN_MS || downFor >= timeouts.whileStarting;
}

/** Creates the error that ends a command if a URL does not answer. */
export function createNotAnsweringError(stack: string, { kind, addresses }: AddressOutcome): OperateError {
  const silent = addresses.filter((one) => !isAddressSettled(one)).flatMap(({ urls }) => urls);
  const what = `does not answer yet${silent.length === 0 ? '' : ` at ${silent.join(', ')}`}`;
  if (kind === 'interrupted') {
    const remedy = 'The controller continues. See `everswarm services`.';
    return new OperateError('Interrupted', `you interrupted the wait. ${stack} runs, but ${what}`, remedy);
  }
  const remedy = 'See `everswarm docs an-address-does-not-answer`.';
  const open = addresses.filter(isLeaking).flatMap(({ urls }) => urls);
  if (open.length > 0) {
    const advice = "Look for a rule of your own on the load balancer, before the controller's.";
    return new OperateError('StackUnfinished', `${stack} is not private at ${open.join(', ')}`, advice);
  }
  if (kind === 'failed')
    return new OperateError('StackFailed', `${stack} does not work at ${silent.join(', ')}`, remedy);
  if (kind === 'stuck')
    return new OperateError(
      'StackUnfinished',
      `${stack} runs, but this computer can't open ${silent.join(', ')}`,
      remedy,
    );
  return new OperateError('StackUnfinished', `${stack} runs, but ${what}`, remedy);
}
