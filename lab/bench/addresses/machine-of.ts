import type { Stage } from '../../demo/stage.ts';

/** Returns the instance ID of a node with this role. A `manager` is one that doesn't lead. */
export async function machineOf(stage: Stage, role: 'worker' | 'manager' | 'leader'): Promise<string> {
  const status = { worker: '', manager: 'Reachable', leader: 'Leader' }[role];
  const nodes = (await stage.engines.nodes()) ?? [];
  const found = nodes.find(({ managerStatus }) => managerStatus === status);
  if (found === undefined) throw new Error(`The Swarm has no ${role}.`);
  return found.hostname;
}
