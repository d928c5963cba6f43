import { DescribeTargetGroupsCommand, DescribeTargetHealthCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { z } from 'zod';
import { DatabaseError } from '../volumes/connection.ts';
import { type Evidence, type Ledger, type Replica, type Route, SERVERS, SERVICES } from './evidence.ts';
import { listContainers, onMachine, query, readView, type Shop, shortName } from './shop.ts';
import type { Visitors } from './visitors.ts';

const PUBLISHED_PORTS = [
  ['web', 8001],
  ['slow', 8002],
] as const;
const CURL = ['curl', '--silent', '--fail', '--fail-early', '--noproxy', '*', '--max-time', '4', '--write-out', '\\n'];
/** Other clients take turns in Docker's round robin too, so a few requests could miss a replica by chance. */
const REQUESTS = 8;

const Calls = z.object({ id: z.string(), reached: z.record(z.enum(SERVERS), z.array(z.string())) });
const Status = z.object({
  whole: z.boolean(),
  held: z.array(z.unknown()),
  doing: z.array(z.unknown()),
  waiting: z.array(z.unknown()),
  services: z.object({ list: z.array(z.object({ name: z.string(), condition: z.string() })) }),
});

/** Gathers the evidence for a verdict. @param alarms those that no earlier round has judged */
export async function look(shop: Shop, visitors: Visitors, alarms: Evidence['alarms']): Promise<Evidence> {
  const at = Date.now();
  const [tasks, ports, ledger, status, shortfall, targets] = await Promise.all([
    callFromTasks(shop),
    callPublishedPorts(shop),
    readLedger(shop, [...visitors.acknowledged]),
    readView(shop, 'status', Status),
    shop.stage.shortfall(),
    listMissingTargets(shop),
    visitors.finishOpenVisits(),
  ]);
  return {
    at,
    visits: visitors.visits,
    replicas: tasks.replicas,
    versions: shop.versions,
    routes: [...tasks.routes, ...ports],
    ledger,
    alarms,
    conditions: new Map(status.services.list.map(({ name, condition }) => [shortName(name), condition])),
    shortfalls: [shortfall ?? [], listUnfinishedWork(status), targets].flat(),
  };
}

function listUnfinishedWork({ whole, held, doing, waiting }: z.output<typeof Status>): readonly string[] {
  return whole ? [] : [`status says that the cluster isn't whole: ${JSON.stringify({ held, doing, waiting })}`];
}

async function callFromTasks(shop: Shop): Promise<Pick<Evidence, 'replicas' | 'routes'>> {
  const replicas: Replica[] = [];
  const routes: Route[] = [];
  for (const container of await listContainers(shop)) {
    const service = SERVICES.find((one) => one === container.service);
    if (service === 'db') replicas.push({ service, id: 'db' });
    if (service === 'db' || service === undefined) continue;
    const command = ['docker', 'exec', container.id, '/usr/bin/python3', '/app.py', 'print_calls', ...SERVERS];
    const output = await onMachine(shop, container.instanceId, command);
    if (output === undefined) continue;
    const { id, reached } = Calls.parse(JSON.parse(output));
    replicas.push({ service, id: id || container.id });
    routes.push(...SERVERS.map((server) => ({ from: service, server, answers: reached[server] })));
  }
  return { replicas, routes };
}

async function callPublishedPorts(shop: Shop): Promise<readonly Route[]> {
  const routes: Route[] = [];
  for (const { id, address } of await shop.stage.machines.running('managers')) {
    for (const [server, port] of PUBLISHED_PORTS) {
      const output = await onMachine(shop, id, [...CURL, `http://${address}:${port}/?[1-${REQUESTS}]`]);
      routes.push({ from: address, server, answers: output?.trim().split('\n') ?? [] });
    }
  }
  return routes;
}

async function readLedger(shop: Shop, acknowledged: readonly number[]): Promise<Ledger | undefined> {
  const numbers = async (sql: string) => (await query(shop, sql)).map(Number);
  const timesOf = (who: string) => numbers(`select extract(epoch from at) * 1000 from work where who = '${who}'`);
  try {
    const stored = new Set(await numbers('select number from writes'));
    const lostWrites = acknowledged.filter((number) => !stored.has(number)).length;
    return { lostWrites, workerTimes: await timesOf('worker'), jobTimes: await timesOf('job') };
  } catch (error) {
    if (error instanceof DatabaseError) return undefined;
    throw error;
  }
}

/** A manager that stayed out of the load balancer would cost no request now, but the next fault would cost more. */
async function listMissingTargets({ stage: { clients, expected } }: Shop): Promise<readonly string[]> {
  const { TargetGroups = [] } = await clients.balancer.send(new DescribeTargetGroupsCommand({}));
  const missing: string[] = [];
  for (const { TargetGroupArn, TargetGroupName } of TargetGroups) {
    const { TargetHealthDescriptions = [] } = await clients.balancer.send(
      new DescribeTargetHealthCommand({ TargetGroupArn }),
    );
    const healthy = TargetHealthDescriptions.filter(({ TargetHealth }) => TargetHealth?.State === 'healthy').length;
    if (healthy < expected.managers)
      missing.push(`the target group ${TargetGroupName} has ${healthy} healthy managers`);
  }
  return missing;
}
