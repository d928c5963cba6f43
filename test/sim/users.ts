import { SwarmError } from '../../lab/machines/simulated/swarm/errors.ts';
import type { ServiceOptions } from '../../lab/machines/simulated/swarm/services.ts';
import { SERVICE_LABELS } from '../../lib/base/names.ts';
import { LIMITS } from '../../lib/cluster/limits.ts';
import type { World } from './world.ts';

const MINUTE = 60_000;

const LABELS = Object.fromEntries(Object.values(SERVICE_LABELS).map(({ key, value }) => [key, value]));

const SERVICES: readonly ServiceOptions[] = [
  { name: 'web', replicas: 2 },
  { name: 'single', replicas: 1, labels: LABELS, healthyAfter: 4_000 },
  { name: 'several', replicas: 3, labels: LABELS },
  // An election often interrupts so long a start, which leaves the task unregistered.
  { name: 'slow-starter', replicas: 1, healthyAfter: 45_000 },
];
/** Its new tasks never run in time. */
const HOPELESS: ServiceOptions = {
  name: 'hopeless',
  replicas: 1,
  labels: LABELS,
  healthyAfter: LIMITS.successor + MINUTE,
};

/** Somebody uses the Swarm: services from the start, and a new secret every 15 s. */
export async function use(world: World, reserved: Pick<ServiceOptions, 'memoryMiB'>): Promise<void> {
  const { clock, fleet, truth } = world;
  const services = world.dice(13).chance(0.1) ? [...SERVICES, HOPELESS] : SERVICES;
  for (let turn = 0; ; turn += 1) {
    const leader = truth.leader();
    if (leader !== undefined) {
      const via = leader.engine.instanceId;
      try {
        const missing = services.find(({ name }) => fleet.swarm.services().every((one) => one.name !== name));
        if (missing !== undefined) await fleet.swarm.createService(via, { ...missing, ...reserved });
        await fleet.swarm.createSecret(via, `secret-${turn}`);
      } catch (error) {
        if (!(error instanceof SwarmError) && truth.engine(via) !== undefined) throw error;
      }
    }
    await clock.sleep(15_000);
  }
}
