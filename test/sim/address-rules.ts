import type { AgentTask } from '../../lab/machines/host.ts';
import type { ServiceRecord } from '../../lab/machines/simulated/swarm/log.ts';
import { balancerOf } from '../../lab/region/balancer/find.ts';
import type { Resource } from '../../lab/region/ec2/model.ts';
import { clusterDocument } from '../../lib/aws/ssm/documents/documents.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import { TAG } from '../../lib/base/names.ts';
import { LIMITS } from '../../lib/cluster/limits.ts';
import type { Operation } from '../../lib/cluster/records.ts';
import { aroundCalls } from '../support/store-calls.ts';
import { conditionsFor, guestsOf, isGuard, placeIn, placeOf, protocolOf, rankOf } from './address-places.ts';
import { hasRuleFor, serviceAt } from './answers.ts';
import type { SentCall } from './aws-layer.ts';
import { listenerFor } from './domain.ts';
import { DomainRemoval } from './domain-removal.ts';
import { MAX_DATA_AGE, type RuleParts } from './invariants.ts';
import { PrivateRules } from './private-rules.ts';

/** The service's host and path, and since when it has wanted them. */
interface Wish {
  readonly place: string;
  readonly guests: string;
  readonly since: number;
}

/** Rules for the load balancer (Safety 20). A cluster without one costs them no time. */
export class AddressRules {
  readonly #parts: RuleParts;
  /** By service id. A service that is gone stays, with an empty place. */
  readonly #wishes = new Map<string, Wish>();
  /** By service id: since when the service wants the place at which it has got requests. */
  readonly #answered = new Map<string, number>();
  /** When the controller began to replace or remove a machine, by instance id. */
  readonly #leaving = new Map<string, number>();
  /** The machines that were deregistered while they could not vote, and have not been registered with a vote since. */
  readonly #isolated = new Set<string>();
  readonly #private: PrivateRules;
  readonly domainRemoval: DomainRemoval;

  constructor(parts: RuleParts) {
    this.#parts = parts;
    this.#private = new PrivateRules(parts);
    this.domainRemoval = new DomainRemoval(parts);
  }

  /** Watches the table itself: a machine leaves once that is written, even if the answer gets lost. */
  watch(store: Store): Store {
    if (this.#parts.truth.spec.ingress === undefined) return store;
    return aroundCalls(store, async ({ name, given: [, , record], run }) => {
      const answer = await run();
      if (name === 'put operations') {
        const { instanceId, kind } = Object(record) as Operation;
        const leaves = kind === 'leaving' || kind === 'rolling';
        if (leaves && !this.#leaving.has(instanceId)) this.#leaving.set(instanceId, this.#parts.now());
        if (!leaves) this.#leaving.delete(instanceId);
      }
      if (name === 'remove operations') this.#leaving.delete(String(record));
      return answer;
    });
  }

  /** Must run after each change in the Swarm. */
  swarmChanged(): void {
    const { truth, now } = this.#parts;
    const services = truth.spec.ingress && truth.state()?.services;
    if (services === undefined) return;
    for (const id of new Set([...services.keys(), ...this.#wishes.keys()])) {
      const [service, last] = [services.get(id), this.#wishes.get(id)];
      const [place = '', guests = ''] = service ? [placeOf(service, truth.spec), guestsOf(service).join()] : [];
      if (last?.place !== place || last.guests !== guests) this.#wishes.set(id, { place, guests, since: now() });
    }
    this.#private.check();
  }

  /** A call of the controller is about to take effect. */
  called({ service, name, input, invocation, frozenFor }: SentCall): void {
    if (service !== 'balancer' || name.startsWith('Describe')) return;
    if (frozenFor > 0 || invocation.isJustThawed) {
      this.#answered.clear();
      this.#private.excuseLateCall();
      return;
    }
    const { report } = this.#parts;
    const {
      RuleArn,
      TargetGroupArn,
      Targets = [],
      Tags = [],
      RulePriorities = [],
      Actions = [],
    } = Object(input) as Input;
    this.#checkAnswers();
    // AWS refuses to change a rule that is gone.
    const next =
      name === 'ModifyRule' && this.#find(RuleArn ?? '') !== undefined ? Actions[0]?.TargetGroupArn : undefined;
    if (next !== undefined && balancerOf(this.#parts.inside.balancer, next) === undefined) {
      report('checked-before-requests', `${next} gets requests, but AWS has not checked its targets`);
    }
    for (const arn of [RuleArn, TargetGroupArn, ...RulePriorities.map((one) => one.RuleArn)]) {
      const isForeign = this.#find(arn ?? '')?.tags.has(TAG.cluster) === false;
      if (isForeign) report('foreign-rules-stay', `${name} changes ${arn}`);
    }
    const created = Tags.find(({ Key }) => Key === TAG.service)?.Value.match(/^(?!keys\/)[^/]+/)?.[0];
    const wish = this.#wishes.get(created ?? '');
    if (created !== undefined && (wish === undefined || (wish.place === '' && this.#isOld(wish.since)))) {
      report('no-rule-without-service', `${name} for the service ${created}, which is gone`);
    }
    if (name === 'DeleteRule' && RuleArn !== undefined) this.#deletes(RuleArn);
    for (const target of Targets) {
      if (name === 'RegisterTargets') this.#registers(target.Id);
      if (name === 'DeregisterTargets') this.#deregisters(target, TargetGroupArn ?? '');
    }
  }

  /** A machine starts a script. */
  began(instanceId: string, { documentName, parameters }: AgentTask): void {
    const { truth, report, now } = this.#parts;
    const is = (key: 'engine-stop' | 'node-demote') => documentName === clusterDocument(truth.spec.cluster, key).name;
    const { fence: [fence] = [], order: [order = ''] = [], node: [node = ''] = [] } = parameters;
    const demoted = is('node-demote') ? truth.state()?.nodes.get(node) : undefined;
    const machine = is('engine-stop') ? instanceId : demoted && truth.machineOf(demoted);
    const since = this.#leaving.get(machine ?? '');
    if (machine === undefined || since === undefined || now() - since >= LIMITS.balancer) return;
    if (!truth.votes(machine) || !truth.answers(machine)) return;
    if (truth.refusesCommand(instanceId, { fence: Number(fence), order })) return;
    const address = truth.instance(machine)?.privateIp ?? '';
    const listed = this.#ownGroups().filter(({ targets }) =>
      targets.some((one) => one.address === address && !this.#isOver(one)),
    );
    if (listed.length > 0) report('requests-end-first', `${machine} ends after ${now() - since} ms, and gets requests`);
  }

  /** CloudFormation is about to change a listener, or has just done it. */
  listenersChange(): void {
    this.#checkAnswers();
  }

  /** What is wrong on the load balancer while no service and no machine changes. */
  flaws(): readonly string[] {
    const { inside, truth } = this.#parts;
    if (truth.spec.ingress === undefined) return [];
    this.#checkAnswers();
    const { rules } = inside.balancer;
    const wanted = this.#wantedPlaces();
    const own = rules.filter((rule) => rule.tags.has(TAG.cluster) && !isGuard(rule));
    const groups = this.#ownGroups();
    const flaws =
      own.length === wanted.size && groups.length === wanted.size
        ? []
        : [`${own.length} rules and ${groups.length} target groups for ${wanted.size} addresses`];
    if (rules.filter(({ priority, tags }) => priority === 25_000 && !tags.has(TAG.cluster)).length !== 1)
      flaws.push('the rule of other people is gone');
    flaws.push(...this.placesWithoutRule().map((place) => `no rule for ${place} on the right listener`));
    for (const [place, services] of wanted) {
      const rule = own.find(({ conditions }) => conditionsFor(place) === placeIn(conditions));
      const group = groups.find(({ id }) => rule?.action.kind === 'forward' && rule.action.groupArn === id);
      const service = services.find(({ id }) => id === group?.tags.get(TAG.service));
      if (group === undefined || service === undefined) {
        flaws.push(`no rule for ${place}`);
        continue;
      }
      if (group.protocol !== protocolOf(service)) flaws.push(`requests for ${place} have the wrong protocol`);
      const targets = group.targets
        .filter((one) => one.drainsUntil === undefined)
        .map(({ address, port }) => `${address}:${port}`);
      const expected = truth.managerIds().map((address) => `${address}:${service.ports[0]?.published}`);
      if (targets.sort().join() !== expected.sort().join()) flaws.push(`the targets of ${place} are ${targets.join()}`);
    }
    const order = [...own].sort((a, b) => a.priority - b.priority).map(({ conditions }) => rankOf(conditions));
    if (order.some((rank, at) => rank > (order[at + 1] ?? rank))) flaws.push('the rules have a wrong order');
    return [...flaws, ...this.#private.flaws()];
  }

  /** What services want, but has no rule on the listener that should have it. */
  placesWithoutRule(): readonly string[] {
    const { inside } = this.#parts;
    const listener = this.#listener();
    const conditions = new Set(
      inside.balancer.rules
        .filter((rule) => rule.listenerArn === listener?.id && !isGuard(rule))
        .map((rule) => placeIn(rule.conditions)),
    );
    const places = new Set([...this.#wishes.values()].map(({ place }) => place));
    return [...places].filter((place) => place !== '' && !conditions.has(conditionsFor(place)));
  }

  #wantedPlaces(): ReadonlyMap<string, readonly ServiceRecord[]> {
    const { truth } = this.#parts;
    const places = Map.groupBy(truth.state()?.services.values() ?? [], (one) => placeOf(one, truth.spec));
    places.delete('');
    return places;
  }

  /** A service keeps the requests for its place while rules change. New labels can put rules in a wrong order. */
  #checkAnswers(): void {
    const { balancer } = this.#parts.inside;
    // A key gives an address only while the cluster has a domain.
    this.swarmChanged();
    const losesDomain = this.domainRemoval.isUnderWay();
    const areWishesKnown = [...this.#wishes.values()].every(({ since }) => this.#isOld(since));
    for (const [id, { place, since }] of this.#wishes) {
      if (place === '') continue;
      const isContested = [...this.#wishes].some(([other, wish]) => other !== id && wish.place === place);
      // While the cluster loses its domain, either of two services with the same host may get its requests. Note that
      // even right after a change of the services' hosts, because the domain's removal may be over by the next check.
      if (isContested && losesDomain) this.#answered.delete(id);
      else if (!areWishesKnown) continue;
      // Safety 20 holds for labels that work.
      else if (this.#private.leaks(id)) this.#answered.delete(id);
      else if (serviceAt(balancer, place) === id) {
        if (hasRuleFor(balancer, id, place)) this.#answered.set(id, since);
      } else if (this.#answered.get(id) === since) {
        this.#answered.delete(id);
        this.#parts.report('requests-keep-their-service', `requests for ${place} no longer go to ${id}`);
      }
    }
  }

  #deletes(ruleArn: string): void {
    const rule = this.#parts.inside.balancer.rules.get(ruleArn);
    const id = this.#serviceOf(ruleArn);
    const wish = this.#wishes.get(id);
    if (rule === undefined || wish === undefined || wish.place === '' || !this.#isOld(wish.since)) return;
    if (conditionsFor(wish.place) !== placeIn(rule.conditions) || this.#private.leaks(id)) return;
    const { listeners } = this.#parts.inside.balancer;
    const isTwin = (other: typeof rule) =>
      other !== rule &&
      // HTTP is redirected as long as there is a listener for HTTPS.
      (other.listenerArn === rule.listenerArn || listeners.get(rule.listenerArn)?.port === 80) &&
      this.#serviceOf(other.id) === id &&
      placeIn(other.conditions) === placeIn(rule.conditions);
    if (this.#parts.inside.balancer.rules.filter(isTwin).length > 0) return;
    // The listener that only redirects needs no rules.
    if (rule.listenerArn !== this.#listener()?.id && !this.placesWithoutRule().includes(wish.place)) return;
    this.#parts.report('wanted-rules-stay', `the rule of ${id} for ${wish.place} is deleted`);
  }

  #registers(address: string): void {
    const { health, report } = this.#parts;
    const machine = this.#machineAt(address);
    const leavingSince = this.#leaving.get(machine?.id ?? '');
    if (leavingSince !== undefined && this.#isOld(leavingSince)) {
      report('no-requests-to-leaving', `${address} leaves and gets requests again`);
    }
    if (health.voteMissingFor(address) === 0) this.#isolated.delete(machine?.id ?? '');
    // An isolated manager must return without a quorum, and the controller can't tell a silent quorum from a lost one.
    if (this.#isolated.has(machine?.id ?? '')) return;
    if (health.voteMissingFor(address) >= MAX_DATA_AGE && health.ledFor() >= MAX_DATA_AGE) {
      report('only-managers-get-requests', `${address} gets requests, but it does not work`);
    }
  }

  #deregisters({ Id: address, Port }: InputTarget, groupArn: string): void {
    const { health, report, truth } = this.#parts;
    const machine = this.#machineAt(address);
    if (machine !== undefined && health.voteMissingFor(address) > 0) this.#isolated.add(machine.id);
    if (machine === undefined || health.votedFor(address) < MAX_DATA_AGE) return;
    if (this.#leaving.has(machine.id) || health.outdatedLately(machine.id) || health.droppedLately(address)) return;
    const { rules } = this.#parts.inside.balancer;
    if (rules.filter(({ action }) => action.kind === 'forward' && action.groupArn === groupArn).length === 0) return;
    const service = truth.state()?.services.get(this.#serviceOf(groupArn));
    if (service?.ports[0]?.published !== Port) return;
    report('working-managers-stay', `${address} works, but gets no requests from now on`);
  }

  #listener() {
    const { inside, truth } = this.#parts;
    return truth.spec.ingress && listenerFor(inside.balancer, truth.spec.ingress);
  }

  #machineAt(address: string) {
    return this.#parts.truth.live().find(({ privateIp }) => privateIp === address);
  }

  #ownGroups() {
    return this.#parts.inside.balancer.groups.filter(({ tags }) => tags.has(TAG.cluster));
  }

  #isOver({ drainsUntil }: { readonly drainsUntil: number | undefined }): boolean {
    return drainsUntil !== undefined && drainsUntil <= this.#parts.inside.ec2.context.clock.now();
  }

  #isOld(since: number): boolean {
    return this.#parts.now() - since >= MAX_DATA_AGE;
  }

  #find(arn: string): Resource | undefined {
    const { rules, groups } = this.#parts.inside.balancer;
    return rules.get(arn) ?? groups.get(arn);
  }

  /** The service of a rule or target group. `''` if it is gone. */
  #serviceOf(arn: string): string {
    return this.#find(arn)?.tags.get(TAG.service) ?? '';
  }
}

interface InputTarget {
  readonly Id: string;
  readonly Port?: number;
}

interface Input {
  readonly RuleArn?: string;
  readonly TargetGroupArn?: string;
  readonly Targets?: readonly InputTarget[];
  readonly Actions?: readonly { readonly TargetGroupArn?: string }[];
  readonly Tags?: readonly { readonly Key: string; readonly Value: string }[];
  readonly RulePriorities?: readonly { readonly RuleArn: string }[];
}
