import type { Host, RequestTarget } from '../../host.ts';
import { canReach, engineAt, type World } from '../swarm/world.ts';

/** The machines whose tasks answer a URL, by hostname. It names a machine, or a load balancer, which chooses machines. */
export async function tasksAt(world: World, host: Pick<Host, 'targetsOf'>, url: string): Promise<readonly string[]> {
  const { hostname, port } = new URL(url);
  const isMachine = engineAt(world, hostname) !== undefined;
  const targets = isMachine ? [{ address: hostname, port: Number(port || 80) }] : await host.targetsOf(url);
  return [...new Set(targets.flatMap((target) => answering(world, target)))].toSorted();
}

function answering(world: World, { address, port }: RequestTarget): readonly string[] {
  const asked = engineAt(world, address);
  if (asked?.process !== 'up') return [];
  const isOwnOnly = isHostPort(world, port);
  return [...world.engines.values()]
    .filter((other) => other.process === 'up' && other.containers.size > 0)
    .filter((other) => (isOwnOnly ? other === asked : canReach(world, asked, other)))
    .map(({ hostname }) => hostname);
}

/** Whether a service publishes the port without the routing mesh. */
function isHostPort({ voting }: World, port: number): boolean {
  const services = [...voting].flatMap(({ disk }) => [...(disk.swarm?.raft?.head.state.services.values() ?? [])]);
  return services.some(({ ports }) => ports.some(({ published, mode }) => published === port && mode === 'host'));
}
