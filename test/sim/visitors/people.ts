import { isDeepStrictEqual } from 'node:util';
import type { World } from '../world.ts';

const TURN = 30_000;

/**
 * After the faults, a person releases the machines that wait for the window, for local data, or for a service without
 * another place. The person stores what `everswarm machine refresh` and `cluster apply` would store.
 */
export async function releaseHeldMachines(world: World): Promise<void> {
  const { clock, store, truth, timeline } = world;
  for (;;) {
    await clock.sleep(TURN);
    if (!world.haveFaultsEnded || world.removal.begun) continue;
    const holds = (await store.status())?.held.filter(({ rule }) => rule === 'impact' || rule === 'window') ?? [];
    if (holds.length === 0) continue;
    const reasons = holds.map(({ reason }) => reason).join('\n');
    const findAll = (pattern: RegExp) => [...reasons.matchAll(pattern)].flatMap(([, name]) => name ?? []);
    const [volumes, services] = [findAll(/in the local volume (\S+)/g), findAll(/(\S+) runs only on this machine/g)];
    if (volumes.length + services.length === 0 && !/next window|was withdrawn/.test(reasons)) continue;
    const { committed } = await store.load();
    if (committed === undefined) continue;
    const { version, confirmed: before, ...rest } = committed;
    const confirmed = {
      instanceIds: truth.live().map(({ id }) => id),
      volumes: [...new Set([...(before?.volumes ?? []), ...volumes])],
      services: [...new Set([...(before?.services ?? []), ...services])],
    };
    if (isDeepStrictEqual(before, confirmed)) continue;
    world.awaitedPerson += TURN;
    timeline.add('user', 'accepts what the held machines would lose');
    await store.commit(version, { ...rest, confirmed });
    world.lambda.invoke('by hand');
  }
}
