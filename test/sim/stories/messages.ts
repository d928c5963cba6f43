import { setAvailability } from '../../../lab/machines/simulated/swarm/membership.ts';
import type { ServiceOptions } from '../../../lab/machines/simulated/swarm/services.ts';
import { NOTIFY_LABEL } from '../../../lib/base/names.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import type { Overrides } from '../overrides.ts';
import { run, runScenario, type Scenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import type { World } from '../world.ts';
import { MINUTE, viaLeader } from './story.ts';

/** What people do to services, and the time that passes. */
export class Shop {
  readonly world: World;
  #answersSince: number;

  constructor(world: World) {
    this.world = world;
    this.#answersSince = world.clock.now();
  }

  async create(...services: readonly ServiceOptions[]): Promise<void> {
    for (const service of services) void this.world.fleet.swarm.createService(viaLeader(this.world), service);
    await this.wait(3);
  }

  crash(name: string, after = 12_000): void {
    void this.world.fleet.swarm.crashService(viaLeader(this.world), name, after);
  }

  fix(name: string): void {
    void this.world.fleet.swarm.crashService(viaLeader(this.world), name, undefined);
  }

  /** Lets minutes pass, in which each message must come in time. */
  async wait(minutes: number): Promise<void> {
    for (let left = minutes * MINUTE; left > 0 && this.world.violations.length === 0; left -= 5_000) {
      await run(this.world, 5_000);
      this.world.messageRules.checkDue(this.#answersSince);
    }
  }

  /** Waits until the next minute has this second. The controller checks the services in its first seconds. */
  async untilSecond(second: number): Promise<void> {
    await run(this.world, MINUTE - ((this.world.clock.now() - second * 1000) % MINUTE));
  }

  /** Drains the only worker for some minutes. */
  async drainFor(minutes: number): Promise<void> {
    const { fleet, truth } = this.world;
    const leader = truth.leader()?.engine;
    const worker = [...(truth.state()?.nodes.values() ?? [])].find(({ role }) => role === 'worker');
    if (leader === undefined || worker === undefined) throw new Error('The Swarm is not whole.');
    void setAvailability(fleet.world, leader, worker.id, 'drain');
    await this.wait(minutes);
    void setAvailability(fleet.world, leader, worker.id, 'active');
  }

  /** Lets minutes pass in which the controller can't know. */
  async waitBlind(minutes: number): Promise<void> {
    await run(this.world, minutes * MINUTE);
    this.#answersSince = this.world.clock.now();
  }
}

/** A course of events in which exactly these messages must come. */
export function messageStory(
  expected: readonly string[],
  play: (shop: Shop) => Promise<void>,
  { spec = specOf(1, 1), ...own }: Overrides & { readonly spec?: ClusterSpec } = {},
): Scenario {
  const whole = async (world: World) => {
    await play(new Shop(world));
    const heard = world.messageRules.messages.join('; ');
    if (world.violations.length === 0 && heard !== expected.join('; ')) world.report('expected-messages', heard);
  };
  return (seed, overrides) => runScenario(seed, { ...own, ...overrides, checksServices: true }, whole, spec);
}

const WEB = { name: 'web', replicas: 2 };
export const DOWN_AND_BACK = ['Service Down: web', 'Service Back: web'];

/** A service crashes, recovers for a moment, and crashes again. A preview crashes too, and another service briefly. */
export const flaps = messageStory(DOWN_AND_BACK, async (shop) => {
  const labels = { [NOTIFY_LABEL.key]: NOTIFY_LABEL.off };
  await shop.create(WEB, { name: 'preview', replicas: 1, labels }, { name: 'api', replicas: 1 });
  for (const name of ['web', 'preview']) shop.crash(name, 50_000);
  await shop.wait(6);
  shop.fix('web');
  shop.crash('api', 0);
  await shop.wait(0.5);
  shop.fix('api');
  await shop.wait(1.5);
  shop.crash('web');
  await shop.wait(4);
  shop.fix('web');
  await shop.wait(6);
});

/** A service crashes for a quarter of an hour, and nobody does anything. */
export const staysDown = messageStory(['Service Down: web'], async (shop) => {
  await shop.create(WEB);
  shop.crash('web');
  await shop.wait(15);
});

/** No manager lists the services for a while, during a crash loop. */
export const listFails: Scenario = (seed, overrides) => {
  let fails = false;
  const watch: Overrides['watch'] = (real) => {
    const list: typeof real.list = async (via, signal) =>
      fails ? { seen: false, reason: 'no answer' } : await real.list(via, signal);
    return overrides.watch?.({ ...real, list }) ?? { ...real, list };
  };
  const story = messageStory(['Service Down: web'], async (shop) => {
    await shop.create(WEB);
    shop.crash('web');
    await shop.wait(5);
    fails = true;
    await shop.waitBlind(6);
    fails = false;
    await shop.wait(5);
  });
  return story(seed, { ...overrides, watch });
};

/** Somebody deploys a service that never starts, each minute. */
export const deploysAgainAndAgain = messageStory(['Service Down: web'], async (shop) => {
  const { world } = shop;
  void world.fleet.swarm.createService(viaLeader(world), { ...WEB, healthyAfter: 60 * MINUTE });
  for (let minute = 0; minute < 12; minute += 1) {
    await shop.wait(1);
    if (minute < 7 && world.messageRules.messages.length > 0) world.report('expected-messages', 'it has no excuse');
    void world.fleet.swarm.redeployService(viaLeader(world), 'web', {});
  }
});
