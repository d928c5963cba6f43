import type { Clock } from '../../../lib/base/clock.ts';
import type { SimulatedFleet } from '../simulated/fleet.ts';
import { activeTargets, type BalancerTraffic, groupsOf, type TargetGroupPlan, targetKey } from './traffic.ts';

/** The last checks of a target. */
interface Checks {
  readonly answered: boolean;
  /** How many checks in a row had this result. */
  readonly row: number;
  /** `undefined` until there were enough equal results in a row. */
  readonly health: 'healthy' | 'timeout' | undefined;
}

/**
 * Load balancers that carry no requests, but check their targets as often as a real one.
 *
 * @param answers whether something answers at a private address now
 */
export function createSimulatedTraffic(clock: Clock, answers: (address: string) => boolean): BalancerTraffic {
  let groups: ReadonlyMap<string, TargetGroupPlan> = new Map();
  const checked = new Set<string>();
  const results = new Map<string, Checks>();
  const stopped = new AbortController();

  async function keepChecking(arn: string): Promise<void> {
    checked.add(arn);
    for (let group = groups.get(arn); group !== undefined; group = groups.get(arn)) {
      await clock.sleep(group.check.seconds * 1000, stopped.signal);
      for (const target of activeTargets(groups.get(arn))) {
        const key = targetKey(arn, target);
        results.set(key, nextChecks(group, results.get(key), answers(target.address)));
      }
    }
    checked.delete(arn);
  }

  return {
    async apply(balancers) {
      groups = groupsOf(balancers);
      const active = [...groups.values()].flatMap((group) =>
        activeTargets(group).map((target) => targetKey(group.arn, target)),
      );
      const kept = new Set(active);
      for (const key of results.keys()) if (!kept.has(key)) results.delete(key);
      for (const arn of groups.keys()) {
        // Only the end of the lab interrupts the sleep.
        if (!checked.has(arn)) keepChecking(arn).catch(() => {});
      }
    },
    // Names below `.invalid` never resolve, so no request can reach a stranger.
    addressOf: (balancerArn) => `${balancerArn.split('/').slice(2).join('-')}.elb.invalid`,
    async health() {
      return new Map([...results].flatMap(([key, { health }]) => (health === undefined ? [] : [[key, health]])));
    },
    async close() {
      stopped.abort();
    },
  };
}

/** Whether the machine at this address is reachable and its engine works. Then Swarm's routing mesh answers. */
export function engineAnswers({ machines, isReachable }: SimulatedFleet, address: string): boolean {
  for (const [instanceId, { power, engine, launchRequest }] of machines) {
    if (power === 'on' && launchRequest.privateIp === address) {
      if (launchRequest.flaw === 'closes-ports') return false;
      return isReachable(instanceId) && engine?.process === 'up' && !engine.hung;
    }
  }
  return false;
}

function nextChecks({ check }: TargetGroupPlan, before: Checks | undefined, answered: boolean): Checks {
  const row = before?.answered === answered ? before.row + 1 : 1;
  if (row < (answered ? check.healthyAfter : check.unhealthyAfter)) return { answered, row, health: before?.health };
  return { answered, row, health: answered ? 'healthy' : 'timeout' };
}
