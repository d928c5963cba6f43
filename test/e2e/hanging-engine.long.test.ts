import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
notify: { email: [ops@example.com] }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;
const COMPOSE = `services:
  front:
    image: busybox
    init: true
    command: [sh, -c, 'mkdir -p /tmp/w; echo ok > /tmp/w/index.html; echo serving; exec httpd -f -p 80 -h /tmp/w']
    ports: ['8003:80']
    healthcheck: { test: wget -q -O /dev/null http://127.0.0.1/, interval: 10s, timeout: 5s }
    deploy: { labels: { everswarm.host: front.example.com } }
  job:
    image: busybox
    command: sleep 45
    deploy: { placement: { constraints: [node.role==worker] }, labels: { everswarm.schedule: '* * * * *' } }
`;
const HANG = 'kill -STOP "$(systemctl show -P MainPID containerd)"; kill "$(pidof httpd)"';
/**
 * Starves containerd as a full machine would, but uses only a twentieth of one processor of this computer: containerd's
 * unit gets a small quota, and busy loops with a higher priority use that quota up. The loops also end by themselves.
 */
const OVERLOAD = `systemctl set-property --runtime containerd CPUQuota=5%
  chrt --all-tasks --idle --pid 0 "$(systemctl show -P MainPID containerd)"
  for root in /sys/fs/cgroup/cpu /sys/fs/cgroup; do [ -d $root/system.slice/containerd.service ] && break; done
  for n in 1 2 3 4 5 6 7 8; do
    systemd-run --unit load-$n --property RuntimeMaxSec=360 sh -c \\
      "echo 0 > $root/system.slice/containerd.service/cgroup.procs && while :; do :; done"
  done`;
const END_OVERLOAD = `for n in 1 2 3 4 5 6 7 8; do systemctl stop load-$n || true; done
  systemctl set-property --runtime containerd CPUQuota=
  chrt --all-tasks --other --pid 0 "$(systemctl show -P MainPID containerd)"`;
/** The time limit of guarantee 39. */
const REPAIR_SECONDS = 600;

describe('a machine whose containerd hangs', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('hang', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  let worker = '';

  const onManager = (script: string) => get().stage.engines.onAnyManager(['sh', '-ec', script]);
  const onLeader = (script: string) => get().stage.engines.onLeader(['sh', '-ec', script]);
  const until = (what: string, seconds: number, isTrue: () => Promise<boolean>) =>
    get().progress.until(what, seconds, async () => (await isTrue()) || sleep(3_000, undefined));
  const findWatched = async (id: string) =>
    (await get().stage.store.load()).records.watch?.machines?.find(({ instanceId }) => instanceId === id);
  const findSite = async () =>
    (await onManager('docker service ps office_front -f desired-state=running --format {{.Node}}')).trim();
  const listRuns = async () => (await get().stage.store.load()).records.jobs?.jobs[0]?.runs ?? [];

  async function onMachine(id: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await get().stage.engines.run(id, ['sh', '-ec', script]);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function siteAnswers(): Promise<boolean> {
    const { stdout } = await get().stage.engines.run(worker, [
      'curl',
      '-s',
      '--max-time',
      '3',
      'http://10.42.0.10:8003/',
    ]);
    return stdout === 'ok\n';
  }

  async function listRemedies(since: number): Promise<readonly string[]> {
    const events = (await get().stage.store.events(500))
      .filter(({ at }) => at >= since)
      .toSorted((a, b) => a.at - b.at);
    const names = new Set(events.map(({ name }) => name));
    return [...names].filter((name) => /^(drainNodes|restartEngine|rebootMachine|terminate)$/.test(name));
  }

  async function show(test: TestContext, ...words: string[]): Promise<string> {
    const { stdout, stderr } = await folder.everswarm(words);
    get().progress.say(`${test.name}: everswarm ${words.join(' ')}\n${stdout}${stderr}`);
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
  }

  /** Stops containerd under the site, kills the site's process, and waits for the repair. */
  async function expectRepair(test: TestContext, id: string): Promise<void> {
    await onMachine(id, HANG);
    const began = Date.now();
    const note = (what: string) => test.diagnostic(`${what} after ${Math.round((Date.now() - began) / 1000)} s`);
    try {
      await until('the hang is on record', REPAIR_SECONDS, async () => (await findWatched(id))?.finding === 'hang');
      note('found');
      const [status, logs] = await Promise.all([show(test, 'status'), show(test, 'logs', 'office_front')]);
      await until('the site answers again', REPAIR_SECONDS, siteAnswers);
      note('the site answers');
      await until('the hang is over', REPAIR_SECONDS, async () => (await findWatched(id))?.finding !== 'hang');
      note('repaired');
      assert.deepEqual(await listRemedies(began), ['drainNodes', 'restartEngine']);
      assert.match(status, new RegExp(`Docker hangs on ${id}`));
      assert.match(logs, new RegExp(`Docker does not answer on ${id}`));
    } finally {
      await onMachine(id, 'kill -CONT "$(systemctl show -P MainPID containerd | grep -vx 0)" || true');
    }
  }

  before(async () => {
    const { stage } = get();
    worker = (await stage.machines.running('workers'))[0]?.id ?? assert.fail();
    folder = await ServiceFolder.create(stage);
    await folder.write('compose.yaml', COMPOSE);
    // The site must start on the worker, but may leave it later.
    const setManagers = (availability: string) =>
      onLeader(`docker node ls -q -f role=manager | xargs -n 1 docker node update --availability ${availability}`);
    await setManagers('pause');
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'office', '--yes']);
    await setManagers('active');
    assert.equal(code, 0, stdout + stderr);
    assert.equal(await findSite(), worker);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('is repaired if it is a worker, and its site and its cron job work again', async (test) => {
    await until('the site answers', 180, siteAnswers);
    assert.equal(await findSite(), worker);
    await until(
      'a run is under way',
      180,
      async () => (await onMachine(worker, 'docker ps -q -f name=office_job')) !== '',
    );
    await expectRepair(test, worker);
    const repairedAt = Date.now();
    await until('the job runs again', 180, async () =>
      (await listRuns()).some(({ startedAt = 0 }) => startedAt > repairedAt - 60_000),
    );
    for (const { text } of get().lab.services.sns.topics.subscriptions.mails) test.diagnostic(text);
  });

  it('is repaired if it is a manager, and the Swarm keeps its quorum', async (test) => {
    const manager = await findSite();
    assert.notEqual(manager, worker);
    await expectRepair(test, manager);
    const states = await onManager('docker node ls -f role=manager --format {{.ManagerStatus}}');
    assert.deepEqual(states.trim().split('\n').sort(), ['Leader', 'Reachable', 'Reachable']);
  });

  it('is not confused with a machine that is overloaded', async (test) => {
    await onLeader('docker service create --detach --name idle --constraint node.role==worker busybox sleep 9999');
    await until(
      'the worker has a task',
      120,
      async () => (await onMachine(worker, 'docker ps -q -f name=idle')) !== '',
    );
    const began = Date.now();
    await onMachine(worker, OVERLOAD);
    try {
      await until('the worker has been too slow for two tests', 330, async () => {
        const { finding, since = 0 } = (await findWatched(worker)) ?? {};
        assert.notEqual(finding, 'hang');
        return finding === 'slow' && Date.now() - since > 70_000;
      });
      await show(test, 'status');
    } finally {
      await onMachine(worker, END_OVERLOAD);
    }
    assert.deepEqual(await listRemedies(began), []);
  });
});
