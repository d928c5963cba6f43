import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { MINUTE } from '../../base/time.ts';
import { type Cluster, hasQuorum } from '../../cluster/cluster.ts';
import { isLive } from '../../cluster/groups/groups.ts';
import { MACHINE_FINDING, type MachineFinding } from '../../cluster/resources/findings.ts';
import { activeWarnings, type MachineFindings } from '../../cluster/resources/warnings.ts';
import { parseListReport } from './reports/list-report.ts';
import { parseJsonField } from './reports/report-fields.ts';

const FORMAT = { version: 'everswarm-monitor 1', name: 'findings', most: 51 };

/** One check asks at most this many machines, because more could make Systems Manager throttle a repair's commands. */
const MACHINES_PER_CHECK = 50;

/**
 * Parses a machine's report on memory and disk space (SSM document `monitor`). @returns `undefined` for any other text
 */
export function parseMonitorReport(text: string, instanceId: string): readonly MachineFinding[] | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines) =>
    lines.map((line) => parseJsonField('finding', line, MACHINE_FINDING)),
  );
}

/**
 * Chooses which machines to ask about memory and disk space: those that run tasks, and those with an open warning about
 * either. If there are more than 50, they are split into batches, and each minute another batch is asked.
 */
function chooseMachinesToMonitor(cluster: Cluster): readonly string[] {
  if (!hasQuorum(cluster)) return [];
  const { swarm, instancesById, records, now } = cluster;
  const warned = new Set(activeWarnings(records.watch?.warnings).map(({ instanceId }) => instanceId));
  // A node with an unknown number of tasks is included, because in a large Swarm the leader doesn't count tasks.
  const ids = swarm.nodes.flatMap(({ id, state, tasks }) => {
    const instanceId = swarm.machines.get(id);
    const instance = instanceId === undefined ? undefined : instancesById.get(instanceId);
    const isReachable = instance !== undefined && isLive(instance) && !instance.untagged && state === 'ready';
    return isReachable && (tasks !== 0 || warned.has(instance.id)) ? [instance.id] : [];
  });
  const machines = [...new Set(ids)].sort();
  const batchCount = Math.ceil(machines.length / MACHINES_PER_CHECK);
  return machines.filter((_, index) => index % batchCount === Math.floor(now / MINUTE) % batchCount);
}

/**
 * Collects the shortages of memory and disk space that each machine's monitor has noticed, and starts a monitor that
 * isn't running.
 * @returns the shortages on the machines that gave a valid answer
 */
export async function askMonitors(
  runner: CommandRunner,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly MachineFindings[]> {
  const instanceIds = chooseMachinesToMonitor(cluster);
  const outcomes = await runner.run({ document: 'monitor', instanceIds, parameters: {}, signal });
  return instanceIds.flatMap((instanceId) => {
    const outcome = outcomes.get(instanceId);
    const findings = outcome?.kind === 'finished' ? parseMonitorReport(outcome.stdout, instanceId) : undefined;
    const name = cluster.instancesById.get(instanceId)?.logicalId ?? instanceId;
    return findings === undefined ? [] : [{ instanceId, name, findings }];
  });
}
