import { once } from 'node:events';
import { sleepUntilAborted } from '../../base/clock.ts';
import { addressesOf } from '../../cluster/addresses/addresses.ts';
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
import type { Dialogue } from '../model/dialogue.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { DeployTools } from '../model/tools.ts';
import { askAddress } from './ask-address.ts';

export interface AddressOutcome {
  /**
   * `failed`: a service is broken. `stuck`: waiting doesn't help. `unfinished`: the time is over. `disturbed`: a task has
   * ended meanwhile. `interrupted`: somebody pressed Ctrl-C.
   */
  readonly kind: 'answering' | 'failed' | 'stuck' | 'unfinished' | 'disturbed' | 'interrupted';
  readonly addresses: readonly FollowedAddress[];
}

interface Surroundings extends Pick<DeployTools, 'clock' | 'requestPage'> {
  readonly person: Omit<Dialogue, 'confirm'>;
}

interface AddressOptions extends FollowOptions {
  readonly ingress: IngressDeployment;
  readonly services: readonly AddressedService[];
  /** Whether the stack has several services, so that one may fail until another is ready. @default false */
  readonly hasCompany?: boolean;
  /** When the change began, by the clock of the managers. @default no service is new */
  readonly since?: number;
  /** For how long a service may answer with a status of `NOT_YET`. @default until the time is over */
  patienceOf?(service: string): number;
  /** Gets each sight of an address. */
  onLook?(address: FollowedAddress): Promise<void>;
  /** Asks whether the tasks still run. @default they do */
  runsStill?(): Promise<boolean>;
  /** Asks why a service refuses connections to this port of its containers. @default it stays unknown */
  whyDeaf?(service: string, port: number): Promise<RefusedConnectionCause | undefined>;
}

const POLL_MS = 1_000;
/** What the controller leaves of the 10 calls a second that AWS allows for load balancers. */
const CALLS_PER_POLL = 4;
/** Each read lists the target groups, and the rules of up to two listeners. */
const LISTS = 3;
/** A changed rule or certificate of a load balancer can need some seconds until it counts. */
const STUCK_MS = 10_000;
/** How long a service may look broken while it starts. */
const BROKEN_MS = 10_000;
/** The same for errors of a service whose database may be creating its files. */
const BROKEN_IN_COMPANY_MS = 60_000;
/** The same for a new service that fails AWS's health checks, too. It may be filling its database. */
const BROKEN_AT_FIRST_MS = 300_000;
/** Servers and proxies answer with these while they start. */
const NOT_YET: ReadonlySet<number> = new Set([502, 503, 504]);
/** The time between two questions about the tasks. */
const TASKS_MS = 5_000;

/** Waits until these services answer through the load balancer, and tells what it still waits for. */
export async function followAddresses(
  world: Surroundings,
  operator: Pick<Operator, 'observeBalancer' | 'aws' | 'reconcileFunction'>,
  options: AddressOptions,
): Promise<AddressOutcome> {
  const { stack, limit, began, changed, ingress, services, runsStill = async () => true } = options;
  const { clock, person } = world;
  const signal = person.interruption();
  const interrupted = once(signal, 'abort').then(() => undefined);
  const pause = POLL_MS * Math.ceil((LISTS + services.length) / CALLS_PER_POLL);
  const look = looker(world, operator, options);
  const told = new Map<string, string>();
  let last: readonly FollowedAddress[] | undefined;
  let hopedAt = clock.monotonic() - began;
  let sawTasksAt = hopedAt;
  for (;;) {
    const looks = signal.aborted ? undefined : await Promise.race([look(), interrupted]);
    if (looks === undefined) return { kind: 'interrupted', addresses: last ?? [] };
    const now = looks.map(({ address }) => address);
    // An earlier pass may have missed a service that was just being created.
    if (last === undefined && now.some(({ state }) => state === 'opening')) await startPass(operator);
    last = now;
    for (const { service, reason = '', answers } of now) {
      if (!answers && told.get(service) !== reason) person.tell({ kind: 'progress', text: `${service}: ${reason}` });
      told.set(service, reason);
    }
    const elapsed = clock.monotonic() - began;
    if (elapsed - sawTasksAt >= TASKS_MS) {
      if (!(await runsStill())) return { kind: 'disturbed', addresses: now };
      sawTasksAt = elapsed;
    }
    if (now.every(({ answers }) => answers)) {
      const text = `${stack} answers after ${Math.round(elapsed / 1000)} s.`;
      const unchecked = now.filter(({ isChecked }) => !isChecked).flatMap(({ urls }) => urls);
      if (unchecked.length > 0) person.tell({ kind: 'text', lead: 'note: ', text: notChecked(unchecked, ingress) });
      else if (changed) person.tell({ kind: 'progress', text, state: 'over' });
      return { kind: 'answering', addresses: now };
    }
    if (looks.some(({ isBroken }) => isBroken)) return { kind: 'failed', addresses: now };
    for (const address of now) await options.onLook?.(address);
    if (now.some(({ answers, isStuck }) => !answers && !isStuck)) hopedAt = elapsed;
    if (elapsed - hopedAt >= STUCK_MS) return { kind: 'stuck', addresses: now };
    if (elapsed > limit) return { kind: 'unfinished', addresses: now };
    await sleepUntilAborted(clock, pause, signal);
  }
}

function notChecked(urls: readonly string[], { dnsName }: IngressDeployment): string {
  const what = `${urls.join(', ')} ${urls.length === 1 ? 'was' : 'were'} not checked`;
  return `${what}, because this computer can't reach ${dnsName}. The load balancer's own health checks pass`;
}

interface Look {
  readonly address: FollowedAddress;
  /** It has shown a mistake for so long that it will stay. */
  readonly isBroken: boolean;
}

/** What earlier looks at an address have found. Times are monotonic. */
interface History {
  last?: FollowedAddress;
  deafness?: { readonly at: number; readonly found: RefusedConnectionCause | undefined } | undefined;
  brokenSince?: number | undefined;
  downSince?: number | undefined;
}

/** Returns a function that looks at all addresses. */
function looker(
  world: Surroundings,
  operator: Pick<Operator, 'observeBalancer'>,
  { ingress, services, hasCompany, since = Number.POSITIVE_INFINITY, whyDeaf, patienceOf }: AddressOptions,
): () => Promise<readonly Look[]> {
  const { clock } = world;
  const ids = services.map(({ id }) => id);
  const histories = new Map<string, History>();
  const deafnessOf = async ({ service, serviceId, port }: ServiceAddress, history: History) => {
    if (history.deafness !== undefined && clock.monotonic() - history.deafness.at < BROKEN_MS) return history.deafness;
    const target = services
      .find(({ id }) => id === serviceId)
      ?.ports.find(({ published }) => published === port)?.target;
    const found = target === undefined ? undefined : await whyDeaf?.(service, target);
    return { at: clock.monotonic(), found };
  };
  const patienceWithErrors = ({ serviceId }: ServiceAddress, { targets }: FollowedAddress): number => {
    const isNew = services.some(({ id, createdAt }) => id === serviceId && createdAt >= since);
    if (isNew && targets?.healthy === 0) return BROKEN_AT_FIRST_MS;
    return hasCompany ? BROKEN_IN_COMPANY_MS : BROKEN_MS;
  };
  const judge = async (address: ServiceAddress, asked: FollowedAddress, isIll: boolean): Promise<Look> => {
    const history = histories.get(address.serviceId) ?? {};
    histories.set(address.serviceId, history);
    // One lost request must not turn an error into "not checked".
    const now = asked.answers && !asked.isChecked && history.last?.errorStatus !== undefined ? history.last : asked;
    history.last = now;
    const { answers, errorStatus, isDeaf } = now;
    const isSilent = !answers && errorStatus === undefined && (isDeaf || isIll);
    history.deafness = isSilent ? await deafnessOf(address, history) : undefined;
    const { found, at = clock.monotonic() } = history.deafness ?? {};
    const hasError = errorStatus !== undefined && !NOT_YET.has(errorStatus);
    history.brokenSince = hasError || found?.isMistake ? (history.brokenSince ?? at) : undefined;
    const isBroken = at - (history.brokenSince ?? at) >= (hasError ? patienceWithErrors(address, asked) : BROKEN_MS);
    history.downSince = errorStatus === undefined ? undefined : (history.downSince ?? at);
    const isDown = !hasError && at - (history.downSince ?? at) >= (patienceOf?.(address.service) ?? Infinity);
    return { address: found === undefined ? now : { ...now, reason: found.reason }, isBroken: isBroken || isDown };
  };
  return async () => {
    const balancer = await operator.observeBalancer(ingress, ids);
    const { addresses } = addressesOf(services, balancer.seen ? balancer.value : undefined, ingress.secureHosts);
    const routes = balancer.seen ? routesByService(balancer.value) : undefined;
    return await Promise.all(
      addresses.map(async (address) => {
        const asked = await askAddress(world, { address, seen: addressOverview(address, ingress, balancer) }, ingress);
        const isIll = routes?.get(address.serviceId)?.targets.some(({ state }) => state === 'unhealthy') === true;
        return await judge(address, asked, isIll);
      }),
    );
  };
}

/** The error that ends a command if an address does not answer. */
export function notAnswering(stack: string, { kind, addresses }: AddressOutcome): OperateError {
  const silent = addresses.filter(({ answers }) => !answers).flatMap(({ urls }) => urls);
  const what = `does not answer yet${silent.length === 0 ? '' : ` at ${silent.join(', ')}`}`;
  if (kind === 'interrupted') {
    const remedy = 'The controller continues. See `everswarm services`.';
    return new OperateError('Interrupted', `you interrupted the wait. ${stack} runs, but ${what}`, remedy);
  }
  const remedy = 'See `everswarm docs an-address-does-not-answer`.';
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
