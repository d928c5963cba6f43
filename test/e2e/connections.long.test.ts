import assert from 'node:assert/strict';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { IMAGES } from '../../lab/bench/apps/images/images.ts';
import { supply } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { waitUntilWhole } from '../../lab/demo/heal.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, instanceType: t4g.medium, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, allocation: { logicalIds: [10.42.0.20] } }
`;

const MIGRATION = `
services:
  migrate:
    image: python:3.11
    command: sleep 1d
    init: true
  web:
    image: python:3.11
    command: sleep 1d
    depends_on: { migrate: { condition: service_completed_successfully } }
`;

/** Fourteen clients by two addresses, the holder of the locks, and the servers. */
const NAME_COUNT = 14 * 2 + 2;

describe('connections between real clients and servers (Safety 47)', { skip: await unfitHost() }, () => {
  const { get, lastTests } = deployedCluster('connections', DEFAULT_DOCKER, SPEC);
  let directory = '';
  let shop: Project;

  const createProject = (name: string) =>
    new Project({ stage: get().stage, score: new Score(name, ''), directory, onEnded: () => {} }, name);
  const machineOf = async (group: string) => (await get().stage.machines.running(group))[0]?.id ?? assert.fail(group);

  async function runOn(group: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await get().stage.engines.run(await machineOf(group), ['sh', '-c', script]);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }

  async function until(group: string, script: string, expected: RegExp): Promise<void> {
    for (let tries = 0; tries < 60 && !expected.test(await runOn(group, script)); tries++) await sleep(3_000);
    assert.match(await runOn(group, script), expected);
  }

  /** Waits until each client has worked, and returns how many seconds after `since` it first did. */
  async function awaitClients(since: number): Promise<Record<string, number>> {
    const script = `docker ps -q -f 'name=shop_(js|py|holder)' | xargs -rn1 docker logs 2>&1 |
      awk '$1 == "ok" && $2 > ${since + 5} && !seen[$3]++ { print $3, $2 }'`;
    const delays: Record<string, number> = {};
    for (let tries = 0; tries < 80 && Object.keys(delays).length < NAME_COUNT; tries++) {
      await sleep(5_000);
      const lines = `${await runOn('managers', script)}\n${await runOn('workers', script)}`;
      for (const [, name = '', at] of lines.matchAll(/^(\S+) (\S+)$/gm)) delays[name] = Math.round(Number(at) - since);
    }
    assert.equal(Object.keys(delays).length, NAME_COUNT, JSON.stringify(delays));
    return delays;
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-connections-'));
    const images = IMAGES.filter(({ name }) => /^(postgres|redis|python|node):/.test(name));
    for (const image of images) await supply(get().stage.lab.state.name, image, DEFAULT_DOCKER);
    shop = createProject('shop');
    await cp(join(import.meta.dirname, 'connections'), shop.folder, { recursive: true });
    await shop.commit({});
    const { code, transcript } = await shop.deploy();
    assert.equal(code, 0, transcript);
    await awaitClients(0);
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('get short timers, except on the machine itself and in a service that opts out', async () => {
    const read = 'cat /proc/sys/net/ipv4/tcp_keepalive_time /proc/sys/net/ipv4/tcp_retries2';
    await until('managers', `docker exec $(docker ps -qf name=shop_py) ${read}`, /^30\n8$/);
    await until('workers', `docker exec $(docker ps -qf name=shop_db) ${read}`, /^30\n8$/);
    assert.equal(await shop.exec('untouched', read), '7200\n15');
    assert.equal(await runOn('managers', read), '7200\n15');
  });

  it('survive silence, a long query, and a network outage of 45 seconds', async () => {
    const survivors = shop.exec('js', 'node patient.cjs');
    const count = "select count(*) from pg_stat_activity where application_name = 'patient'";
    await until('workers', `docker exec $(docker ps -qf name=shop_db) psql -U postgres -Atc "${count}"`, /^3$/);
    // Only the overlay network is cut, because Swarm would replace the tasks of a machine that is silent for so long.
    const change = (verb: string) =>
      `for chain in PREROUTING OUTPUT; do iptables -t mangle ${verb} $chain -p udp --dport 4789 -j DROP || exit; done`;
    await runOn('workers', `${change('-I')}; sleep 45; ${change('-D')}`);
    assert.equal(await survivors, 'quiet long-query sender');
  });

  it('work again after a power cut, without a restart of the clients', async (test) => {
    const { stage, progress } = get();
    const listClients = () => runOn('managers', "docker ps -qf 'name=shop_(js|py|locks)'");
    const clients = await listClients();
    await runOn('workers', 'sync');
    const cutAt = Date.now() / 1000;
    await stage.kill(await machineOf('workers'));
    await waitUntilWhole(stage, 'the worker is replaced', progress);
    for (const [name, seconds] of Object.entries(await awaitClients(cutAt))) test.diagnostic(`${name}: ${seconds} s`);
    assert.equal(await listClients(), clients);
  });

  it('get a warning from doctor only while the monitor is stopped', async () => {
    assert.doesNotMatch((await shop.everswarm('doctor')).text, /keepalive/);
    // Without this condition, the controller's next check would start the monitor again.
    const folder = '/run/systemd/system/everswarm-monitor.service.d';
    const restart = 'systemctl daemon-reload; systemctl restart everswarm-monitor';
    const condition = '[Unit]\nConditionPathExists=/missing';
    await runOn('managers', `mkdir ${folder}; echo '${condition}' > ${folder}/off.conf; ${restart}`);
    assert.match(
      (await shop.everswarm('doctor')).text,
      /can't turn on TCP keepalive for tasks: the monitor has stopped/,
    );
    await runOn('managers', `rm -r ${folder}; ${restart}`);
    await until('managers', 'cat /run/everswarm/keepalive-failure || true', /^$/);
  });

  it('start no second migration when the machine of the first is cut off', async () => {
    const { stage, lab, progress } = get();
    const project = createProject('slow');
    await project.commit({ 'compose.yaml': MIGRATION });
    const [manager, worker] = [await machineOf('managers'), await machineOf('workers')];
    const listTasks = "docker service ps slow_migrate --format '{{.DesiredState}} {{.CurrentState}}' || true";
    await runOn('managers', `docker node update --availability pause ${manager}`);
    const deployed = project.deploy();
    await until('managers', listTasks, /^Running Running/);
    await runOn('managers', `docker node update --availability active ${manager}`);
    await lab.region.ec2.cutNetwork(worker, 45_000);
    await until('managers', listTasks, /^Shutdown Running/);
    await waitUntilWhole(stage, 'the worker is back', progress);
    const { code, transcript } = await deployed;
    progress.say(transcript);
    assert.equal(code, 1, transcript);
    await until('managers', listTasks, /^Shutdown (Shutdown|Failed).*$/);
  });

  lastTests();
});
