import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseReservations } from '../../../lib/controller/observe/reports/reservations-report.ts';
import { parseUsageReport } from '../../../lib/controller/observe/reports/usage-report.ts';
import { StubMachine } from '../../lib/aws/machine.ts';

const ME = 'i-0000000a';
const MIB = 2 ** 20;

/** Runs a document on a machine whose engine gives these answers. `undefined` stands for 404. */
async function withEngine(answer: (path: string) => unknown, unit = 'active') {
  const made = await StubMachine.create();
  await made.stub('systemctl', `echo ${unit}`);
  const paths: string[] = [];
  const server = createServer(async ({ url = '' }, response) => {
    paths.push(url);
    const body = await answer(url.replace(/\?.*/, ''));
    response.writeHead(body === undefined ? 404 : 200).end(JSON.stringify(body ?? { message: 'page not found' }));
  });
  await once(server.listen({ path: made.paths.dockerSocket, backlog: 1_024 }), 'listening');
  return {
    made,
    paths,
    run: (key: 'usage' | 'reservations', reader = 'person') =>
      made.run(documentScript('demo', key, made.paths), { reader }),
    async [Symbol.asyncDispose]() {
      server.close();
      await made[Symbol.asyncDispose]();
    },
  };
}

const container = (Id: string, service: string, slot: string | number = 1) => ({
  Id,
  Labels: { 'com.docker.swarm.service.name': service, 'com.docker.swarm.task.name': `${service}.${slot}.abc` },
});

/** Between two rounds, the task uses a quarter of the time of all processors. */
const stats = (round: number, memory_stats: object) => ({
  cpu_stats: { cpu_usage: { total_usage: 7e9 + round * 1e9 }, system_cpu_usage: 9e12 + round * 4e9 },
  memory_stats,
});

const noise = (number: number) => createHash('sha256').update(String(number)).digest('hex').slice(0, 63);

describe('the document usage', { concurrency: true }, () => {
  it('counts memory as `docker stats` does with cgroup v1 and v2, and skips what it cannot measure', async () => {
    const memories: Readonly<Record<string, object>> = {
      v1: { usage: 100 * MIB, stats: { total_inactive_file: 30 * MIB, inactive_file: 5 * MIB, cache: 50 * MIB } },
      v2: { usage: 100 * MIB, stats: { inactive_file: 20 * MIB, file: 50 * MIB } },
      odd: { usage: 10 * MIB, stats: { inactive_file: 20 * MIB } },
      ended: {},
    };
    let round = 0;
    await using engine = await withEngine((path) => {
      const memory = memories[path.split('/')[2] ?? ''];
      if (path !== '/containers/json') return memory && stats(round, memory);
      round += 1;
      const others = ['odd', 'ended', 'removed'].map((name) => container(name, name));
      return [container('v1', 'old', 3), container('v2', 'new', 'n0de'), ...others, { Id: 'own', Labels: null }];
    });
    const report = parseUsageReport((await engine.run('usage')).stdout, ME);
    const cpus = (report?.total.cpus ?? 0) / 4;
    assert.deepEqual(report?.tasks, [
      { service: 'old', slot: 3, used: { cpus, memoryBytes: 70 * MIB } },
      { service: 'new', slot: undefined, used: { cpus, memoryBytes: 80 * MIB } },
      { service: 'odd', slot: 1, used: { cpus, memoryBytes: 10 * MIB } },
    ]);
    assert.equal(round, 2);
  });

  it('reads only once if it has kept a recent reading of all tasks', async () => {
    let round = 0;
    const containers = [container('a', 'web')];
    await using engine = await withEngine((path) => {
      if (path !== '/containers/json') return stats(round, { usage: MIB });
      round += 1;
      return containers;
    });
    await engine.run('usage');
    const age = async (seconds: number) => {
      const kept = JSON.parse(await engine.made.read('run/usage'));
      await engine.made.put('run/usage', JSON.stringify({ ...kept, at: kept.at - seconds }));
    };
    await age(5);
    const report = parseUsageReport((await engine.run('usage')).stdout, ME);
    assert.deepEqual([round, report?.tasks.length], [3, 1]);
    await age(5);
    containers.push(container('b', 'web', 2));
    const later = parseUsageReport((await engine.run('usage')).stdout, ME);
    assert.deepEqual([round, later?.tasks.length], [5, 2]);
  });

  it('gives the controller the mean since its own last reading, also beside a new task', async () => {
    let round = 0;
    const containers = [container('a', 'web')];
    await using engine = await withEngine((path) => {
      if (path !== '/containers/json') return stats(round, { usage: MIB });
      round += 1;
      return containers;
    });
    // Since then, the task has used half of the time of all processors.
    const tasks = { a: { busy: 9e9 - 1e12, all: 9e12 + 8e9 - 2e12 } };
    const at = Number(process.hrtime.bigint()) / 1e9 - 60;
    await engine.made.put('run/usage-controller', JSON.stringify({ at, busy: 0, all: 0, tasks }));
    containers.push(container('b', 'web', 2));
    const report = parseUsageReport((await engine.run('usage', 'controller')).stdout, ME);
    assert.ok(report !== undefined && report.seconds >= 60);
    assert.deepEqual(
      report.tasks.map(({ used }) => used.cpus / report.total.cpus),
      [0.5, 0.25],
    );
    await assert.rejects(engine.made.read('run/usage'));
  });

  it('fits into a report, however many tasks there are', async () => {
    const containers = Array.from({ length: 700 }, (_, number) => container(`c${number}`, noise(number)));
    await using engine = await withEngine((path) =>
      path === '/containers/json'
        ? containers
        : stats(1, { usage: Number.parseInt(noise(path.length).slice(0, 7), 16) }),
    );
    const { stdout } = await engine.run('usage');
    assert.ok(stdout.length < 24_000);
    assert.ok(parseUsageReport(stdout, ME) !== undefined);
    assert.ok(!engine.paths.some((path) => path.includes('c500')));
  });

  it('measures the machine alone, and does not start a stopped engine', async () => {
    await using engine = await withEngine(() => [], 'inactive');
    const report = parseUsageReport((await engine.run('usage')).stdout, ME);
    assert.ok(report !== undefined && report.used.memoryBytes > 0);
    assert.deepEqual([report.tasks, engine.paths], [[], []]);
  });
});

describe('the document reservations', { concurrency: true }, () => {
  const service = (Name: string) => ({ ID: Name, Spec: { Name, TaskTemplate: {} } });
  const task = (ServiceID: string, NodeID: string, State = 'running') => ({ ServiceID, NodeID, Status: { State } });
  const nodes = [
    { ID: 'leader', Status: { State: 'ready', Addr: '0.0.0.0' }, ManagerStatus: { Addr: '10.42.0.10:2377' } },
    { ID: 'dead', Status: { State: 'down', Addr: '10.42.0.77' } },
  ];
  const swarm = (services: readonly object[], tasks: readonly object[]) =>
    withEngine((path) => ({ '/services': services, '/nodes': nodes, '/tasks': tasks })[path]);

  it('counts only tasks that run on a node that works', async () => {
    await using engine = await swarm(
      [service('web')],
      [task('web', 'leader'), task('web', 'leader'), task('web', 'leader', 'starting'), task('web', 'dead')],
    );
    const listed = parseReservations((await engine.run('reservations')).stdout, ME);
    assert.deepEqual(listed?.services[0]?.running, new Map([['10.42.0.10', 2]]));
  });

  it('leaves out services without tasks first, if the report has no room', async () => {
    const idle = Array.from({ length: 1_000 }, (_, number) => service(noise(number)));
    await using engine = await swarm([...idle, service('web')], [task('web', 'leader')]);
    const { stdout } = await engine.run('reservations');
    const listed = parseReservations(stdout, ME);
    assert.ok(stdout.length < 24_000);
    assert.deepEqual([listed?.isCut, listed?.services[0]?.name], [true, 'web']);
  });

  it('fails on a machine that is no working manager', async () => {
    await using engine = await withEngine(() => undefined);
    const { code, stderr } = await engine.run('reservations');
    assert.deepEqual([code, stderr], [1, 'everswarm: 1 the engine does not list its services: page not found\n']);
  });
});
