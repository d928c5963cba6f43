import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { clusterKey, SK } from '../../../lib/aws/store/keys.ts';
import { LIMITS } from '../../../lib/cluster/limits.ts';
import { ClaimError } from '../../demo/progress.ts';
import type { Lab } from '../../lab.ts';
import { type Database, WAIT_SECONDS } from './database.ts';
import type { Scenario } from './scenarios.ts';
import { LOST_ZONE, loseZone } from './zone-outage.ts';

const HOME = '10.42.0.20';
const SPEC = `
cluster: stranded
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.1.10] } }
  workers: { flavor: swarm-worker, allocation: { logicalIds: [${HOME}] } }
`;

/** A person pastes the move that `status` names. The rows skip most of the 15 minutes before that. */
export const STRANDED: readonly Scenario[] = [
  { name: 'stranded', what: 'no capacity, pasted move (short wait)', spec: SPEC, home: HOME, run: withoutCapacity },
  {
    name: 'stranded-zone',
    what: 'zone down, pasted move (short wait)',
    spec: SPEC,
    home: HOME,
    backup: 'volume',
    run: withoutZone,
  },
];

async function withoutCapacity(database: Database, { region }: Lab): Promise<void> {
  const { server } = await database.untilItWrites();
  // With 0, the end of the old machine would make room for its successor.
  region.ec2.setRoom(LOST_ZONE, Number.NEGATIVE_INFINITY);
  await database.stage.kill(server.instanceId, 'switch-off');
  await pasteMove(database, /loses nothing/);
  region.ec2.setRoom(LOST_ZONE, undefined);
  await database.everswarm('cluster', 'reconcile');
}

async function withoutZone(database: Database, lab: Lab): Promise<void> {
  const zone = await loseZone(database, lab);
  await pasteMove(database, /since the backup of/);
  await zone.comeBack();
  await zone.untilOldServerEnds();
}

async function pasteMove(database: Database, loss: RegExp): Promise<void> {
  const { stage, progress } = database;
  await dateBack(database, 'STATE#BACKUP-CHECK', '#at');
  await progress.until('the controller names a move', WAIT_SECONDS, async () => {
    const status = await stage.store.status();
    if (status?.known?.absentHomes !== undefined) await dateBack(database, SK.status, '#known.#absentHomes[0].#since');
    return status?.held.find(({ rule }) => rule === 'stranded');
  });
  const { stdout } = await database.tryEverswarm('status');
  progress.table(stdout);
  const [, words] = /run `everswarm (volumes move [^`]+)`/.exec(stdout) ?? [];
  if (words === undefined || !loss.test(stdout)) throw new ClaimError('status names a move and its loss', stdout);
  progress.table(await database.everswarm(...words.split(' '), '--yes'));
  await database.untilItWrites();
}

/** Sets a time in the table 15 minutes back. A controller that runs may write its own again. */
async function dateBack({ stage }: Database, sk: string, path: string): Promise<void> {
  const { table, cluster } = stage.deployed;
  const names = path.match(/#\w+/g) ?? [];
  const update = new UpdateItemCommand({
    TableName: table,
    Key: { pk: { S: clusterKey(cluster) }, sk: { S: sk } },
    UpdateExpression: `SET ${path} = :then`,
    ExpressionAttributeNames: Object.fromEntries(names.map((name) => [name, name.slice(1)])),
    ExpressionAttributeValues: { ':then': { N: String(Date.now() - LIMITS.stranded) } },
  });
  await stage.clients.dynamodb.send(update);
}
