import type { ServiceOptions } from '../../../lab/machines/simulated/swarm/services.ts';
import { Cluster } from '../../../lib/cluster/cluster.ts';
import { isOutdated } from '../../../lib/cluster/groups/groups.ts';
import { makeRefreshDue, WINDOW_OPENS } from '../amis/new-amis.ts';
import type { PlantedBug } from '../planted/planted-bug.ts';
import { changedInput } from '../planted/planted-bug.ts';
import type { Scenario } from '../planted/scenario.ts';
import { run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import type { World } from '../world.ts';
import { FRAGILE } from './ordeal.ts';

/** Refreshes a worker that has the fragile service, while faults that can't harm that service keep happening. */
function refreshWorker(service: Partial<ServiceOptions>, weaken: (world: World) => void): Scenario {
  const play = async (world: World) => {
    void world.fleet.swarm.createService(viaLeader(world), { name: 'web', replicas: 1 });
    await run(world, MINUTE);
    void world.fleet.swarm.createService(viaLeader(world), {
      name: FRAGILE,
      replicas: 1,
      order: 'stop-first',
      ...service,
    });
    await run(world, 2 * MINUTE);
    weaken(world);
    world.weather.eventDoubled = 0.5;
    await makeRefreshDue(world);
    for (let round = 0; round < 4 && !(await run(world, 5 * MINUTE)); round += 1) {
      world.timeline.add('fault', 'web crashes');
      void world.fleet.swarm.redeployService(viaLeader(world), 'web', {});
    }
  };
  return (seed, overrides) => runScenario(seed, { ...overrides, startsAt: WINDOW_OPENS }, play, specOf(1, 1));
}

/** Takes each machine's replacement for forced, so that the impact check holds nothing. */
const acceptsAllLosses = changedInput((input) => {
  const cluster = new Cluster(input);
  const order = { what: 'replace', by: 'nobody', reason: 'a bug', at: input.now, isForced: true } as const;
  const orders = new Map(
    cluster.machines.filter(isOutdated).map(({ instance: { id } }) => [id, { ...order, instanceId: id }]),
  );
  return { ...input, records: { ...input.records, orders } };
});

/** Bugs in the check before a disruption. */
export const visitorBugs: readonly PlantedBug[] = [
  {
    name: 'refresh-ends-the-last-image',
    breaks: 'a refresh ends the only machine that has an image which its registry refuses to send',
    caughtBy: ['what-stops-comes-back'],
    scenario: refreshWorker({}, ({ fleet }) => fleet.world.startFaults.refusedImages.add(FRAGILE)),
    plant: acceptsAllLosses,
  },
  {
    name: 'refresh-ends-local-data',
    breaks: 'a refresh ends a machine on which a service has a local volume',
    caughtBy: ['only-copy-stays'],
    scenario: refreshWorker({ mounts: [{ volume: 'uploads', hasDevice: false }] }, () => {}),
    plant: acceptsAllLosses,
  },
];
