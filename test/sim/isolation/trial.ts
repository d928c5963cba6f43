import assert from 'node:assert/strict';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import { ADDRESS_LABELS, TAG } from '../../../lib/base/names.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { db, finish } from '../stories/volumes.ts';
import { cut } from '../victims.ts';
import { withBackups } from '../volumes/locks.ts';
import { beginVolumes } from '../volumes/people.ts';
import { createWorld, type World } from '../world.ts';

/** The manager that is killed. It is the home of a disk. */
export const HOME = '10.42.0.10';
const FROZEN = '10.42.1.10';

export const REPAIRS = ['killed worker', 'frozen worker', 'frozen manager', 'killed manager', 'its disk'] as const;
export type Repair = (typeof REPAIRS)[number];

/** Something that breaks in a whole cluster, and stays broken. */
export interface Breakage {
  begin?(world: World): void;
  /** They apply to the invocations that start afterwards. */
  overrides?(world: World): Overrides;
  /** The repairs that need it. @default none */
  readonly holds?: readonly Repair[];
  /** What a message to people must say, or else the status or an error of the function, which has an alarm. */
  readonly told?: RegExp;
  readonly shown?: RegExp;
  readonly failsFunction?: true;
  check?(world: World): void;
}

/** A cluster with all that has side work: a load balancer, a size that follows the load, a disk and backups. */
function spec(): ClusterSpec {
  const plain = specOf(3, 2);
  const allocation = { kind: 'size', size: 2, range: { min: 2, max: 4 } } as const;
  const workers = { ...(plain.groups['workers'] ?? assert.fail()), allocation };
  return {
    ...withBackups(plain, { lock: '5d', copyTo: 'us-west-2' }),
    ingress: {},
    groups: { ...plain.groups, workers },
  };
}

/** Breaks one thing, and then one machine after the other. @returns the seconds of each repair that has happened */
export async function tryRepairs(breakage: Breakage): Promise<ReadonlyMap<Repair, number>> {
  let hasFunctionFailed = false;
  const overrides: Overrides = {
    checksServices: true,
    reconcile:
      (real) =>
      (...given) =>
        real(...given).catch((error: unknown) => {
          hasFunctionFailed = true;
          throw error;
        }),
  };
  const world = await createWorld({ seed: 1, spec: spec(), overrides });
  await fill(world);
  Object.assign(overrides, breakage.overrides?.(world));
  breakage.begin?.(world);
  await world.clock.run(() => false, 7 * MINUTE + 20_000);
  const { told, shown, failsFunction = false, holds = [] } = breakage;
  if (told !== undefined) assert.match(world.outlets.sent.join('\n'), told);
  if (shown !== undefined) assert.match(JSON.stringify((await world.store.status())?.held), shown);
  assert.equal(hasFunctionFailed, failsFunction, 'whether the function has failed');

  const seconds = await strike(world);
  assert.deepEqual(
    REPAIRS.filter((repair) => !seconds.has(repair)),
    holds,
  );
  // Messages about services are side work themselves.
  assert.deepEqual(
    world.violations.filter(({ rule }) => !rule.endsWith('-message')),
    [],
  );
  breakage.check?.(world);
  return seconds;
}

async function fill(world: World): Promise<void> {
  assert.ok(await isWholeWithin(world, 10 * MINUTE));
  beginVolumes(world);
  const shop = { name: 'shop', replicas: 3, labels: { [ADDRESS_LABELS.host]: '*' }, ports: [{ target: 80 }] };
  await finish(world, world.fleet.swarm.createService(viaLeader(world), shop));
  await finish(world, db(world).deploy({ home: HOME, sizeGiB: 10 }));
  assert.ok(await isWholeWithin(world, 10 * MINUTE));
}

async function strike(world: World): Promise<ReadonlyMap<Repair, number>> {
  const { truth, clock, fleet } = world;
  const seconds = new Map<Repair, number>();
  const workers = () => truth.sizedGroup('workers');
  const at = (logicalId: string) => () => truth.live().filter(({ tags }) => tags.get(TAG.logicalId) === logicalId);
  const lifeOf = ({ id }: Instance) => `${id} ${fleet.machines.get(id)?.life}`;

  async function measure(repair: Repair, isBack: () => boolean): Promise<void> {
    const began = world.now();
    const end = began + (repair.startsWith('frozen') ? 8 : 3) * MINUTE;
    while (!isBack() && world.now() < end) await clock.advance(1_000);
    if (isBack()) seconds.set(repair, Math.round((world.now() - began) / 1000));
  }

  async function hit(repair: Repair, peers: () => readonly Instance[]): Promise<void> {
    const { 0: victim = assert.fail(), length } = peers();
    const life = lifeOf(victim);
    if (repair.startsWith('frozen')) fleet.faults.hangMachine(victim.id);
    else cut(world, victim);
    await measure(repair, () => peers().filter((one) => lifeOf(one) !== life && truth.works(one)).length >= length);
  }

  for (const [repair, peers] of [
    ['killed worker', workers],
    ['frozen worker', workers],
    ['frozen manager', at(FROZEN)],
  ] as const) {
    await hit(repair, peers);
    // Each strike comes at the same second of the schedule, so that times can be compared.
    await clock.advance(MINUTE + ((MINUTE + 20_000 - (world.now() % MINUTE)) % MINUTE));
  }
  await hit('killed manager', at(HOME));
  await measure('its disk', () => at(HOME)().some(({ id }) => db(world).diskWithData?.attachment?.instanceId === id));
  return seconds;
}
