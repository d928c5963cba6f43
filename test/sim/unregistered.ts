import { MINUTE } from '../../lib/base/time.ts';
import type { World } from './world.ts';

/** The services with a server that is healthy, but gets no requests. */
export function listUnreachableServers({ fleet, clock }: World): readonly string[] {
  const tasks = fleet.swarm
    .tasks()
    .filter(
      (task) => task.state === 'running' && task.isUnregistered && clock.now() >= (task.firstCheck?.passesAt ?? 0),
    );
  return fleet.swarm
    .services()
    .filter(({ program, ports }) => program !== 'worker' && ports.every(({ mode }) => mode !== 'host'))
    .filter(({ id }) => tasks.some(({ serviceId }) => serviceId === id))
    .map(({ name }) => name);
}

/** In a whole cluster, no server stays without requests unless people have been told. */
export async function expectServersReachable(world: World): Promise<void> {
  const { clock, violations, messageRules } = world;
  const healthyAt = world.fleet.swarm.tasks().map((task) => (task.isUnregistered && task.firstCheck?.passesAt) || 0);
  const untilHealthy = Math.max(...healthyAt) - clock.now();
  if (untilHealthy > 0) await clock.run(() => violations.length > 0, untilHealthy + 1);
  const listForgotten = () => listUnreachableServers(world).filter((name) => !messageRules.hasReported(name));
  if (listForgotten().length === 0) return;
  const isOver = () => violations.length > 0 || listForgotten().length === 0;
  await clock.run(isOver, 2 * MINUTE);
  const updating = world.fleet.swarm.services().filter(({ updater }) => updater !== undefined);
  await clock.run(isOver, 3 * MINUTE);
  // An unfinished update replaces the task anyway, and no restart could be quicker than the new task's start.
  const startTimes = listForgotten().map((name) => updating.find((one) => one.name === name)?.healthyAfter ?? 0);
  if (!isOver()) await clock.run(isOver, Math.min(...startTimes));
  if (!isOver())
    world.report('no-forgotten-server', `${listForgotten().join(', ')} gets no requests, and nobody knows`);
}
