import type { Lab } from '../../lab.ts';
import { type Database, WAIT_SECONDS } from './database.ts';
import { processesNamed } from './processes.ts';

export const LOST_ZONE = 'us-east-1a';

/** Cuts the database's zone off. Its server keeps running there, and EC2 can neither see nor change its machine. */
export async function loseZone(database: Database, { name, region, fleet }: Lab) {
  const { instanceId } = (await database.untilItWrites()).server;
  region.ec2.setOutage(LOST_ZONE, true);
  await fleet.setNetwork(instanceId, 'down');
  database.client.avoid(instanceId);

  const hasEnded = async () =>
    processesNamed(name, 'postgres').every((one) => one.instanceId !== instanceId) || undefined;
  return {
    async comeBack(): Promise<void> {
      await fleet.setNetwork(instanceId, 'up');
      region.ec2.setOutage(LOST_ZONE, false);
    },
    untilOldServerEnds: () => database.progress.until('the old server has ended', WAIT_SECONDS, hasEnded),
  };
}
