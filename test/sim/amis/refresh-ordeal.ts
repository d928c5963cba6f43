import assert from 'node:assert/strict';
import type { AmiFlaw } from '../../../lab/machines/fleet.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { CHECKED_FLAVOR } from '../../support/cluster-spec.ts';
import { withGroup } from '../changes.ts';
import { allowOutage } from '../outages/people.ts';
import { isWholeWithin } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { createWorld, type World } from '../world.ts';
import { publishAll, WINDOW_OPENS } from './new-amis.ts';
import { DAY } from './shop.ts';

/** A cluster with a site, and the monthly refresh that it gets. */
export interface RefreshOrdeal {
  readonly seed: number;
  readonly managers: 1 | 3;
  readonly workers: number;
  readonly entrance: 'load balancer' | 'Caddy';
  /** `no-containers`: Docker starts no container with the new AMI. @default the new AMI works */
  readonly flaw?: AmiFlaw | 'no-containers' | undefined;
  /** Milliseconds that each task of the site needs to get healthy, with any AMI. @default a few seconds */
  readonly healthyAfter?: number | undefined;
  /** How many of the site's tasks fail on new machines before all further ones work. @default 0 */
  readonly failedTasks?: number;
}

/** What the visitors and the owners of the site have seen when the cluster is at rest again. */
export interface RefreshResult {
  readonly world: World;
  /** How many managers have ever had the new AMI. */
  readonly managersTried: number;
  /** How many machines have the new AMI in the end. */
  readonly managersPatched: number;
  readonly workersPatched: number;
  /** For how long no machine gave visitors the site. */
  readonly secondsDown: number;
}

function specFor({ managers, workers, entrance }: RefreshOrdeal): ClusterSpec {
  const spec = specOf(managers, workers);
  return entrance === 'load balancer' ? { ...spec, ingress: {} } : withWebPort(spec);
}

/** Lets the internet reach the managers at port 443, as a proxy such as Caddy needs it. */
export function withWebPort(spec: ClusterSpec): ClusterSpec {
  const ports = [{ protocol: 'tcp' as const, from: 443, to: 443, source: '0.0.0.0/0' }];
  return withGroup(spec, 'managers', { flavors: [{ ...CHECKED_FLAVOR, ports }] });
}

/** @param eachSecond lets a test look at the cluster while the refresh runs */
export async function playRefresh(
  ordeal: RefreshOrdeal,
  eachSecond: (world: World) => unknown = () => {},
): Promise<RefreshResult> {
  const world = await createWorld({
    seed: ordeal.seed,
    spec: specFor(ordeal),
    overrides: { checksServices: true, startsAt: WINDOW_OPENS },
  });
  await openSite(world, ordeal);
  const isNew = publishNewAmi(world, ordeal);
  await world.pin((pin) => ({ ...pin, pinnedAt: world.clock.now() - 31 * DAY }));

  const { truth } = world;
  const managers = () => truth.live().filter(({ privateIp }) => truth.managerIds().includes(privateIp));
  const letsVisitorsIn = (instanceId: string) => !isNew(instanceId) || ordeal.flaw === undefined;
  const tried = new Set<string>();
  let [secondsDown, secondsAtRest] = [0, 0];
  // The next group may begin after a minute of rest.
  for (let second = 0; secondsAtRest < 150; second += 1) {
    assert.ok(second < 3_600, 'the refresh has not ended after an hour');
    await world.clock.advance(1_000);
    await eachSecond(world);
    for (const { id } of managers()) if (isNew(id)) tried.add(id);
    const hasEntrance = managers().some((machine) => truth.works(machine) && letsVisitorsIn(machine.id));
    const runs = truth.live().some(({ id }) => (truth.engine(id)?.containers.size ?? 0) > 0);
    if (!hasEntrance || !runs) secondsDown += 1;
    secondsAtRest = (await world.store.status())?.whole === true ? secondsAtRest + 1 : 0;
  }
  const managersPatched = managers().filter(({ id }) => isNew(id)).length;
  const workersPatched = truth.live().filter(({ id }) => isNew(id)).length - managersPatched;
  return { world, managersTried: tried.size, managersPatched, workersPatched, secondsDown };
}

async function openSite(world: World, { managers, workers, healthyAfter }: RefreshOrdeal): Promise<void> {
  assert.ok(await isWholeWithin(world, 10 * MINUTE));
  void world.fleet.swarm.createService(viaLeader(world), {
    name: 'web',
    replicas: managers + workers,
    labels: { 'everswarm.host': 'shop.example.com' },
    ports: [{ target: 80 }],
    ...(healthyAfter !== undefined && { healthyAfter }),
  });
  if (managers === 1) await allowOutage(world, 'any');
  await world.clock.advance(2 * MINUTE + (healthyAfter ?? 0));
}

/** @returns a function that says whether a machine has the new AMI */
function publishNewAmi(world: World, { flaw, failedTasks = 0 }: RefreshOrdeal): (instanceId: string) => boolean {
  const { fleet, truth } = world;
  const newer = [...publishAll(world, flaw === 'no-containers' ? undefined : flaw).values()];
  const isNew = (instanceId: string) => newer.includes(truth.instance(instanceId)?.imageId ?? '');
  let failures = 0;
  fleet.world.startFaults.services.set('web', (instanceId) => isNew(instanceId) && ++failures <= failedTasks);
  const { boot } = fleet;
  fleet.boot = (order) => {
    const booting = boot(order);
    if (flaw === 'no-containers' && isNew(order.instanceId)) {
      fleet.world.startFaults.machines.set(order.instanceId, { cause: 'runtime', lasts: 'forever', run: 0 });
    }
    return booting;
  };
  return isNew;
}
