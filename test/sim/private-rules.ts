import type { ServiceRecord } from '../../lab/machines/simulated/swarm/log.ts';
import { PRIVATE_LABELS, TAG } from '../../lib/base/names.ts';
import { EVERYBODY, guestIn, guestsOf, isGuard, placeOf } from './address-places.ts';
import { serviceAt } from './answers.ts';
import { MAX_DATA_AGE, type RuleParts } from './invariants.ts';

/** Rules for private addresses (Safety 44). They read only the labels and the load balancer. */
export class PrivateRules {
  readonly #parts: RuleParts;
  /** By service id and guest: when the labels ceased to admit the guest. Infinite while they do. */
  readonly #welcome = new Map<string, Map<string, number>>();
  /** Each rule with its guest, at the last check. */
  #known: ReadonlySet<string> = new Set();
  #lateCallAt = Number.NEGATIVE_INFINITY;
  #checkedAt = 0;

  constructor(parts: RuleParts) {
    this.#parts = parts;
  }

  /** Runs between any two calls. No call gives a private service a guest whom its labels have not just admitted. */
  check(): void {
    const { inside, now, report } = this.#parts;
    for (const service of this.#services()) {
      const welcome = this.#noteGuests(service);
      for (const { id, guest } of this.#rulesOf(service.id)) {
        if (this.#known.has(`${id} ${guest}`) || !(PRIVATE_LABELS.privateHost in service.labels)) continue;
        const until = welcome.get(guest);
        if (until !== undefined && this.#checkedAt - Math.max(until, this.#lateCallAt) < MAX_DATA_AGE) continue;
        report('private-stays-closed', `a rule now admits ${guest} to ${service.name}`);
      }
    }
    this.#known = new Set([...inside.balancer.rules].map(({ id, conditions }) => `${id} ${guestIn(conditions)}`));
    this.#checkedAt = now();
  }

  /** A frozen function can finish one call for former labels. AWS has no fence against that. */
  excuseLateCall(): void {
    this.#lateCallAt = this.#parts.now();
  }

  /** Whether a rule still admits a former guest. To close it comes before the requests of the others. */
  leaks(serviceId: string): boolean {
    const guests = this.#services().flatMap((one) => (one.id === serviceId ? guestsOf(one) : []));
    return !guests.includes(EVERYBODY) && this.#rulesOf(serviceId).some(({ guest }) => !guests.includes(guest));
  }

  /** What is wrong while nothing changes. */
  flaws(): readonly string[] {
    const { truth, inside } = this.#parts;
    const open = this.#services().filter(({ id }) => this.#rulesOf(id).length > 0);
    const closed = open.filter(({ labels }) => PRIVATE_LABELS.privateHost in labels);
    const flaws = open.flatMap((service) => {
      const guests = this.#rulesOf(service.id).map(({ guest }) => guest);
      return guests.sort().join() === guestsOf(service).toSorted().join() ? [] : `${service.name} admits ${guests}`;
    });
    for (const service of closed) {
      const place = placeOf(service, truth.spec);
      if (serviceAt(inside.balancer, place, false) !== undefined) flaws.push(`strangers reach a service at ${place}`);
      if (serviceAt(inside.balancer, place) !== service.id) flaws.push(`guests don't reach ${place}`);
    }
    const pages = Number(closed.some(({ labels }) => PRIVATE_LABELS.key in labels));
    const answers = inside.balancer.rules.filter((rule) => isGuard(rule) && rule.action.kind === 'fixed').length;
    return answers === closed.length + pages
      ? flaws
      : [...flaws, `${answers} walls and pages for ${closed.length} hosts`];
  }

  #noteGuests(service: ServiceRecord): ReadonlyMap<string, number> {
    const welcome = this.#welcome.get(service.id) ?? new Map<string, number>();
    for (const [guest, until] of welcome) welcome.set(guest, Math.min(until, this.#parts.now()));
    for (const guest of guestsOf(service)) welcome.set(guest, Number.POSITIVE_INFINITY);
    this.#welcome.set(service.id, welcome);
    return welcome;
  }

  #services(): readonly ServiceRecord[] {
    return [...(this.#parts.truth.state()?.services.values() ?? [])];
  }

  /** All that lead to a service, on any listener and for any host. */
  #rulesOf(serviceId: string) {
    const { rules, groups } = this.#parts.inside.balancer;
    return rules
      .filter(
        ({ action }) => action.kind === 'forward' && groups.get(action.groupArn)?.tags.get(TAG.service) === serviceId,
      )
      .map(({ id, conditions }) => ({ id, guest: guestIn(conditions) }));
  }
}
