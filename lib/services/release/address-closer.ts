import { parseDenialFromReason } from '../../aws/errors.ts';
import { MINUTE, SECOND } from '../../base/time.ts';
import { pollUntilDecided } from '../../base/waiting.ts';
import { findLeakingRules } from '../../cluster/addresses/guards.ts';
import { lastRuleOf } from '../../cluster/addresses/last-address.ts';
import { OperateError } from '../../operate/errors.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import { portsOf, type ServiceSpec } from '../docker/service-spec.ts';
import { listWrittenServiceChanges, type StackChange, type StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { hasAddress } from '../swarm/addressed-service.ts';
import { readState, readSwarmInventory, writeService } from '../swarm/manager.ts';
import { type ManagerSession, withAnyManager } from '../swarm/session.ts';
import {
  admittedTo,
  hasPrivateHost,
  hasSameAccess,
  portRangeOf,
  readServiceAccess,
  withAccessOf,
  withAdmitted,
} from '../swarm/specs/private-host.ts';

const POLL_MS = 2 * SECOND;
/** How long a release waits for the rules of the load balancer. The controller usually needs only seconds. */
const TIMEOUT_MS = 5 * MINUTE;

interface AddressCloserOptions {
  readonly plan: StackPlan;
  readonly ingress: IngressDeployment;
  readonly signal: AbortSignal;
  /**
   * True if the command waits for the release's result, so that it can admit new IP ranges to a private host after a
   * success (`admit-ranges.ts`).
   */
  readonly waits: boolean;
}

/**
 * Returns the spec that a service gets during a release. If the release allows new IP ranges at the service's private
 * host, the spec lacks them, because they are added only after the release has succeeded.
 */
export function buildSpecWithoutNewRanges({ spec = {}, rangesUntilSuccess: ranges }: StackChange): ServiceSpec {
  return ranges === undefined ? spec : withAdmitted(spec, { key: admittedTo(spec).key, ranges });
}

/**
 * Writes only the host, the key and the IP ranges of a spec to a running service.
 * @returns the reason if the Swarm refuses the write
 */
export async function writeAccess(
  session: ManagerSession,
  stack: string,
  desiredSpec: ServiceSpec,
): Promise<string | undefined> {
  const { services } = await readState(session, stack);
  const service = services.find(({ Spec }) => Spec.Name === desiredSpec.Name);
  try {
    if (service !== undefined) await writeService(session, service, withAccessOf(service.Spec, desiredSpec));
    return undefined;
  } catch (error) {
    // If the engine refuses the update, the reason is returned, so that the caller can retry. Swarm itself updates a
    // service after each change, which makes another update at that moment fail.
    if (error instanceof OperateError && error.code === 'EngineRefused') return error.message;
    throw error;
  }
}

/**
 * Safety 44: makes the load balancer refuse visitors without the access key or an allowed IP address, before a private
 * service gets new tasks or ports.
 */
export class AddressCloser {
  readonly #deployment: DeployContext;
  readonly #options: AddressCloserOptions;

  constructor(deployment: DeployContext, options: AddressCloserOptions) {
    this.#deployment = deployment;
    this.#options = options;
  }

  /**
   * Gives running services their new host and key, removes their previous IP ranges, and waits until the load balancer
   * has the matching rules.
   * @returns whether a service was written, which makes the plan stale
   */
  async closeRunning(): Promise<boolean> {
    const { plan } = this.#options;
    const running = listWrittenServiceChanges(plan).flatMap((change) => {
      const spec = buildSpecWithoutNewRanges(change);
      const current = plan.before.services.find(({ Spec }) => Spec.Name === spec.Name);
      if (current === undefined || !hasPrivateHost(spec)) return [];
      const isNew = hasAddress(current.Spec) && !hasSameAccess(current.Spec, spec);
      return [{ name: change.name, spec, id: current.ID, isNew }];
    });
    if (running.length === 0) return false;
    const changed = running.filter(({ isNew }) => isNew);
    for (const { spec } of changed)
      await this.#waitUntilClear(() => withAnyManager(this.#deployment, () => this.#writeAccessTwice(spec)));
    await this.#waitUntilClear(async () => {
      const balancer = await this.#observeBalancer([]);
      // If the load balancer's rules can't be read, a release waits for them only if it changes who may access a
      // private host.
      if (!balancer.seen) return changed.length === 0 ? undefined : balancer.reason;
      const leaking = running.find(
        ({ id, spec }) => findLeakingRules(balancer.value, id, readServiceAccess(spec)).length > 0,
      );
      return leaking && `the load balancer still lets in visitors that the labels of ${leaking.name} exclude`;
    });
    return changed.length > 0;
  }

  /**
   * Returns a plan whose private services don't allow their new IP ranges yet. Those ranges are added only after the
   * release has succeeded.
   */
  withoutNewRanges(rest: StackPlan): StackPlan {
    const { plan, waits } = this.#options;
    const waiting = listWrittenServiceChanges(plan).filter(
      ({ rangesUntilSuccess }) => waits && rangesUntilSuccess !== undefined,
    );
    const changes = rest.changes.map((change) => {
      const approved = waiting.find(({ kind, name }) => kind === change.kind && name === change.name);
      return approved
        ? { ...change, spec: withAccessOf(change.spec ?? {}, buildSpecWithoutNewRanges(approved)) }
        : change;
    });
    return waiting.length === 0 ? rest : { ...rest, changes };
  }

  /**
   * Whether a change may give a private service a new published port. That port may have belonged to another service,
   * whose requests the load balancer could still send there.
   */
  takesPort({ verb, spec, differences }: StackChange): boolean {
    return hasPrivateHost(spec) && (verb === 'add' || differences.some(({ kind }) => kind === 'ports'));
  }

  /**
   * Waits until no rule of the load balancer leads to a free port that one of these private services may get, because
   * requests for another host would reach the service.
   */
  async awaitPorts(changes: readonly StackChange[]): Promise<void> {
    const ranges = changes.flatMap(({ spec }) => portsOf(spec)).map(({ PublishedPort }) => portRangeOf(PublishedPort));
    const mayGet = (port: number) => ranges.some(([lowest, highest]) => lowest <= port && port <= highest);
    await this.#waitUntilClear(async () => {
      const balancer = await this.#observeBalancer();
      if (!balancer.seen) return balancer.reason;
      const { ports } = await withAnyManager(this.#deployment, () => readSwarmInventory(this.#deployment.session));
      const routes = balancer.value.routes.filter((route) => lastRuleOf(route) !== undefined || route.isSpare);
      const stale = routes
        .flatMap(({ targets }) => targets)
        .find(
          ({ state, port }) => state !== 'draining' && mayGet(port) && ports.every((one) => one.published !== port),
        );
      if (stale !== undefined) return `the load balancer still sends another service's requests to port ${stale.port}`;
      return routes.find(({ unread }) => unread !== undefined)?.unread?.reason;
    });
  }

  /**
   * Gives a running service its new host, access key and IP ranges. The service is updated twice, so that its previous
   * spec, to which Swarm's own rollback returns, has these settings too.
   */
  async #writeAccessTwice(desiredSpec: ServiceSpec): Promise<string | undefined> {
    const write = () => writeAccess(this.#deployment.session, this.#options.plan.stack, desiredSpec);
    return (await write()) ?? (await write());
  }

  async #observeBalancer(services?: readonly string[]) {
    const balancer = await this.#deployment.operator.observeBalancer(this.#options.ingress, services);
    const denial = balancer.seen ? undefined : parseDenialFromReason(balancer.reason);
    if (denial !== undefined) throw denial;
    return balancer;
  }

  /**
   * Waits until `whyNot` finds no obstacle to keeping a host private, such as an outdated rule of the load balancer,
   * and tells the user each new obstacle.
   * @param whyNot describes the obstacle, or returns `undefined` if there is none
   * @throws OperateError `StackUnfinished`, `Interrupted`
   */
  async #waitUntilClear(whyNot: () => Promise<string | undefined>): Promise<void> {
    const { clock, person, operator } = this.#deployment;
    const { plan, signal } = this.#options;
    const deadline = clock.monotonic() + TIMEOUT_MS;
    let lastReason: string | undefined;
    const checkObstacle = async () => {
      if (lastReason !== undefined && (signal.aborted || clock.monotonic() >= deadline)) {
        const code = signal.aborted ? 'Interrupted' : 'StackUnfinished';
        const remedy = 'See `everswarm status`, then run the command again.';
        throw new OperateError(code, `${plan.stack} is not private yet: ${lastReason}`, remedy);
      }
      const why = await whyNot();
      if (why === undefined) return 'clear';
      if (lastReason === undefined) await startPass(operator);
      if (why !== lastReason) person.tell({ kind: 'progress', text: `waiting: ${why}` });
      lastReason = why;
      return undefined;
    };
    await pollUntilDecided(checkObstacle, { clock, interval: POLL_MS, signal });
  }
}
