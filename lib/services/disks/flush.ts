import { errorMessage } from '../../aws/errors.ts';
import { liveMachineAt } from '../../cluster/disks/disks.ts';
import type { Operator } from '../../operate/operator.ts';
import { readMachines } from '../../operate/situation.ts';
import { resultOrError } from '../model/side-work.ts';
import { flushVolumes } from '../swarm/manager.ts';
import { onMachine } from '../swarm/session.ts';

/**
 * Makes the machines write their caches to these volumes' disks, because a snapshot has only what has reached EBS. A
 * failed flush must never prevent the snapshot.
 * @returns a warning for each volume that was not flushed
 */
export async function flushDisks(operator: Operator, volumes: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const warnings = new Map<string, string>();
  const warn = (unflushed: readonly string[], why: string): void => {
    const warning = `${unflushed.join(', ')} could not be flushed, so the snapshot may lack the last 30 s of writes: ${why}`;
    for (const volume of unflushed) warnings.set(volume, warning);
  };
  const cluster = await resultOrError(operator.clock, () => readMachines(operator));
  if (cluster instanceof Error) {
    warn(volumes, errorMessage(cluster));
    return warnings;
  }

  const flushAt = async (logicalId: string, volumesThere: readonly string[]): Promise<void> => {
    const machine = liveMachineAt(cluster, logicalId);
    if (machine === undefined) return warn(volumesThere, `${logicalId} has no running machine`);
    const flush = () => onMachine(operator, machine.id, (session) => flushVolumes(session, volumesThere));
    const failed = await resultOrError(operator.clock, flush);
    if (failed instanceof Error) return warn(volumesThere, errorMessage(failed));
    if (failed === undefined)
      return warn(volumesThere, `${logicalId} did not answer, or the cluster needs \`npx cdk deploy\``);
    const broken = volumesThere.filter((volume) => failed.includes(volume));
    warn(broken, `${logicalId} reports an error. See \`everswarm status\``);
  };
  const volumesByMachine = Map.groupBy(volumes, (volume) => cluster.records.disks?.get(volume)?.home ?? 'its home');
  await Promise.all([...volumesByMachine].map(([home, volumesThere]) => flushAt(home, volumesThere)));
  return warnings;
}
