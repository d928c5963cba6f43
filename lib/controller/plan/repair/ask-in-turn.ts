import type { Cluster } from '../../../cluster/cluster.ts';
import { hasWorked } from '../../../cluster/health/vanilla-health.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { Draft } from '../draft.ts';

/**
 * Probes the machines that have worked before. One Run Command reaches a limited number of machines, so a larger number
 * takes turns, a minute apart.
 */
export function askInTurn(cluster: Cluster, draft: Draft, machines: readonly Machine[]): void {
  const machinesToProbe = machines.filter(
    ({ instance }) => instance.state === 'running' && hasWorked(cluster, instance),
  );
  const turns = Math.ceil(machinesToProbe.length / LIMITS.command);
  const turn = Math.floor(cluster.now / LIMITS.askInTurn) % turns;
  machinesToProbe.forEach(({ instance }, index) => {
    if (index % turns === turn && cluster.answerOf(instance.id) === undefined) draft.ask(instance.id);
  });
}
