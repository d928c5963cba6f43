import { ClaimError } from '../../demo/progress.ts';
import type { Lab } from '../../lab.ts';
import type { Database } from './database.ts';

const SOLD_OUT = ['t4g.small', 't4g.medium'];
const SPARE = 'c6g.large';
export const FALLBACK_TYPES = `fallbackTypes: [t4g.medium, ${SPARE}]`;

/** Lets the home end while EC2 has only the last of its fallback types. */
export function withoutCapacity(endHome: (database: Database) => Promise<void>) {
  return async (database: Database, { region }: Lab): Promise<void> => {
    for (const type of SOLD_OUT) region.ec2.setSoldOut(type, true);
    await endHome(database);
    const { instanceId } = (await database.untilItWrites()).server;
    const launched = region.internals.ec2.instances.get(instanceId)?.type;
    if (launched !== SPARE) throw new ClaimError(`the database runs on a ${SPARE}`, `${instanceId} is a ${launched}`);
    for (const type of SOLD_OUT) region.ec2.setSoldOut(type, false);
  };
}
