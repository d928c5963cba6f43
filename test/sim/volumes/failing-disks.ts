import type { Disk } from '../../../lab/machines/simulated/disk.ts';
import { mountsOf } from '../../../lab/machines/simulated/swarm/mounts.ts';
import type { World } from '../world.ts';

const STREAM = 146;

/** The disks that running tasks have mounted. */
export function mountedDisks({ fleet }: World): readonly Disk[] {
  return [...fleet.world.engines.values()].flatMap(mountsOf).flatMap(({ disk }) => disk ?? []);
}

/** While the faults last, disks turn read-only or fail, each at most once. Only a new mount ends that. */
export async function failDisks(world: World, duration: number): Promise<void> {
  const dice = world.dice(STREAM);
  const end = world.now() + duration;
  const struck = new Set<Disk>();
  while (world.now() < end) {
    const disk = dice.pick(mountedDisks(world).filter((one) => !struck.has(one)));
    if (disk !== undefined) {
      struck.add(disk);
      disk.fault = { condition: dice.chance(0.5) ? 'read-only' : 'failing', nextMount: 'helps' };
      world.coverage.fault('disk-fails');
      world.timeline.add('fault', `the disk with write ${disk.data} is ${disk.fault.condition}`);
    }
    await world.clock.sleep(dice.within([20_000, 200_000]));
  }
}
