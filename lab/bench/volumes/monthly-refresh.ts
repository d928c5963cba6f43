import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SECOND } from '../../../lib/base/time.ts';
import { describeWait } from '../../../lib/cluster/waits/waits.ts';
import type { Lab } from '../../lab.ts';
import { composeWeb, HOST } from '../addresses/shop.ts';
import { SteadyClient } from '../addresses/steady-client.ts';
import { makeRefreshDue } from '../due-refresh.ts';
import { type Database, WAIT_SECONDS } from './database.ts';
import type { Scenario } from './scenarios.ts';

const JOB = `  tick:
    image: busybox:latest
    command: [sleep, "20"]
    deploy: { labels: { everswarm.schedule: "* * * * *" } }
`;

/** The controller's own refresh of three machines, with a site of one replica, steady requests and a frequent job. */
export const MONTHLY_REFRESH: Scenario = {
  name: 'refresh',
  what: 'the monthly refresh',
  spec: `
cluster: volumes
network: { cidr: 10.42.0.0/16 }
ingress: {}
volumes: { window: any }
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] }
    update: { healthySeconds: 3 }
`,
  run: refresh,
};

async function refresh(database: Database, lab: Lab): Promise<void> {
  const { stage, progress, directory } = database;
  await writeFile(join(directory, 'site.yaml'), composeWeb(1, '80', 1) + JOB);
  await database.everswarm('deploy', 'site', '-f', 'site.yaml', '--yes');
  const { committed } = await stage.store.load();
  const address = committed?.deployment.ingress?.dnsName;
  if (!address) throw new Error('The cluster has no load balancer.');

  await using client = new SteadyClient(address, HOST, stage.lab.state.authorities);
  const began = Date.now();
  const isRefreshed = await makeRefreshDue(stage, lab);
  const runs = new Map<number, string>();
  let [notWhole, state] = [0, ''];
  const isOver = async () => {
    const [{ records }, status] = await Promise.all([stage.store.load(), stage.store.status()]);
    for (const { due, outcome } of records.jobs?.jobs[0]?.runs ?? []) runs.set(due, outcome);
    notWhole = Math.max(notWhole, Date.now() - (status?.notWholeSince ?? Date.now()));
    state = status?.waiting.map(describeWait).join('; ') ?? '';
    return (await isRefreshed()) || undefined;
  };
  await progress.until('all machines have the new AMI', 2 * WAIT_SECONDS, isOver, () => state);
  await database.untilItWrites();

  const { sent, failures } = await client.stop();
  const formatTime = (at: number) => `${Math.round((at - began) / SECOND)} s`;
  const events = (await stage.store.events(300)).filter(({ at }) => at >= began).reverse();
  for (const { at, name, reason, notice } of events)
    progress.say(`${formatTime(at)} ${notice?.type ?? name}: ${reason}`);
  progress.say(`${failures.length} of ${sent} requests failed`);
  for (const failure of new Set(failures.map(({ at, why }) => `${formatTime(at)}: ${why}`))) progress.say(failure);
  progress.say(`runs of the job: ${[...runs.values()].join(', ')}`);
  progress.say(`the alarm not-whole counted up to ${Math.round(notWhole / SECOND)} s`);
}
