import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { LOCK_PORTS } from '../../../lib/services/swarm/specs/lock-port.ts';
import { python } from './resources/python.ts';

/** Runs the steps twice, and prints what each round finds. DNS, ports and files are given. */
const PROGRAM = `
import base64, contextlib, gzip, io, time
given = json.loads(sys.argv.pop())
from everswarm.registration import containers, main
containers.resolve = lambda container, name: set(given["dns"] if name == "web.1.task" else [])
sockets = [{"address": address, "port": 80} for address in given["listeners"]]
containers.listening_sockets = lambda process: [] if given["opensLate"] and not rounds else sockets
containers.written_files = lambda container: given["files"]
if given["diskHangsOnce"]:
    containers.SEARCH_SECONDS = 1
    containers.written_files = lambda container: [] if rounds else time.sleep(30) or []
def run(step, tasks):
    sys.argv[3:] = ["everswarm.notify", "false", step, tasks]
    with contextlib.redirect_stdout(io.StringIO()) as output:
        main.main()
    return list(map(json.loads, gzip.decompress(base64.b64decode(output.getvalue().split()[1])).splitlines()[1:]))
rounds = []
for task in run("list", "") * 2:
    verdicts = [one["verdict"] for one in run("check", "task")]
    refusals = run("stop", f"task:{task['grace']}") if task["cure"] == "stop" else run("force", "task")
    rounds.append(" ".join([task["cure"], *verdicts, *(one["reason"] for one in refusals)]))
print(json.dumps(rounds))`;

const minutesAgo = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString();
const udpPorts = (...ports: number[]) =>
  Object.fromEntries(ports.map((port) => [`${port}/udp`, [{ HostPort: `${port}` }]]));
const PEERS = [{ IP: '10.42.0.20' }];
const networkWith = (EndpointID: string) => ({ Peers: PEERS, Services: { web: { Tasks: [{ EndpointID }] } } });

/** A healthy server on port 80 that Docker has not registered. */
const FORGOTTEN = {
  service: {} as object,
  policy: {} as object,
  state: 'running',
  health: 'healthy' as string | undefined,
  minutes: 2,
  listeners: ['0.0.0.0'],
  hostPorts: null as object | null,
  dns: [] as string[],
  network: { Peers: PEERS } as object | undefined,
  stopsSlowly: false,
  refusesStopOnce: false,
  diskHangsOnce: false,
  replicas: 1,
  forceUpdate: 0,
  otherTasks: [] as object[],
  lockedMinutesAgo: 5,
  opensLate: false,
  files: [] as object[] | null,
};
type Situation = typeof FORGOTTEN;

function answersFor(given: Situation, query: URLSearchParams): Record<string, unknown> {
  const lan = { NetworkID: 'lan', EndpointID: 'lan', IPAddress: '172.20.0.2' };
  const NetworkSettings = { Networks: { lan, app: { NetworkID: 'app', EndpointID: 'own', IPAddress: '10.0.1.5' } } };
  const template = { RestartPolicy: given.policy, ContainerSpec: { StopGracePeriod: 90e9 } };
  const Spec = {
    Name: 'web',
    Labels: { 'com.docker.stack.namespace': 'shop' },
    Mode: { Replicated: { Replicas: given.replicas } },
    TaskTemplate: { ...template, ForceUpdate: given.forceUpdate },
  };
  const lock = { 'everswarm.kept.lock': `${Math.floor(Date.now() / 1000) - given.lockedMinutesAgo * 60}` };
  const listed = { Id: 'box', Labels: { 'com.docker.swarm.task.id': 'task' }, NetworkSettings };
  return {
    '/services': [{ ID: 'web', Version: { Index: 7 }, Spec, ...given.service }],
    '/configs': [{ ID: 'release', Version: { Index: 1 }, CreatedAt: minutesAgo(9), Spec: { Labels: lock } }],
    '/networks/app': query.has('verbose') ? given.network : { Peers: PEERS },
    '/networks/lan': { Driver: 'macvlan' },
    '/tasks': [
      {
        ID: 'task',
        ServiceID: 'web',
        CreatedAt: minutesAgo(given.minutes),
        NodeID: 'node',
        DesiredState: 'running',
        NetworksAttachments: [{}],
        Status: { State: given.state },
        Spec: template,
      },
      ...given.otherTasks.map((task) => ({ ...task, CreatedAt: minutesAgo(0) })),
    ],
    '/containers/json': [{ ...listed, Id: 'old', Labels: { 'com.docker.swarm.task.id': 'old' } }, listed],
    '/containers/box/json': {
      Id: 'box',
      Name: '/web.1.task',
      State: { Pid: 7, Health: given.health && { Status: given.health }, StartedAt: minutesAgo(given.minutes) },
      Mounts: [{ Type: 'volume', Driver: 'local', RW: true, Name: 'a'.repeat(64), Destination: '/data' }],
      HostConfig: { PortBindings: given.hostPorts },
      NetworkSettings,
    },
  };
}

async function checkAndRepair(changes: Partial<Situation>) {
  const given = { ...FORGOTTEN, ...changes };
  const writes: string[] = [];
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-registration-'));
  await using engine = createServer(async (request, response) => {
    const { method, url = '' } = request;
    if (method !== 'GET') {
      writes.push(url);
      if (url.includes('/update')) given.forceUpdate = Object(await json(request)).TaskTemplate.ForceUpdate;
      if (given.refusesStopOnce && writes.length === 1) response.writeHead(500).end('{"message":"busy"}');
      else if (!given.stopsSlowly) response.writeHead(url.includes('/update') ? 200 : 204).end();
      return;
    }
    const { pathname, searchParams } = new URL(url, 'http://engine');
    const answer = answersFor(given, searchParams)[pathname];
    response.writeHead(answer === undefined ? 500 : 200).end(JSON.stringify(answer));
  });
  const paths = ['docker.sock', 'memory'].map((name) => join(folder.path, name));
  await once(engine.listen(paths[0]), 'listening');
  return { rounds: await python(PROGRAM, [...paths, JSON.stringify(given)]), writes };
}

const RESTARTED: Record<string, Partial<Situation>> = {
  'its network lists no task at all': {},
  'its network lists only another replica': { network: networkWith('other') },
  'a DNS server outside answers for any name': { dns: ['192.0.2.1'] },
  "it has the host port of its disk's lock": {
    hostPorts: udpPorts(LOCK_PORTS.first, LOCK_PORTS.first + LOCK_PORTS.count),
  },
  'it listens on all IPv6 addresses': { listeners: ['::'] },
  "its service's update is over": { service: { UpdateStatus: { State: 'completed' } } },
  'it has only generated its settings': { files: [{ file: '/etc/app.conf', isDatabase: false }] },
  'it takes long to stop': { stopsSlowly: true },
};

const ON_FAILURE = { policy: { Condition: 'on-failure' } };
const FAILED_RESTART = {
  ServiceID: 'web',
  DesiredState: 'shutdown',
  Spec: { ForceUpdate: 1 },
};

/** The situations without a restart, by the manager's cure and the machine's verdict. */
const SPARED: Record<string, Record<string, Partial<Situation>>> = {
  'stop registered': {
    'DNS has its name': { dns: ['10.0.1.5'] },
    'only DNS lacks it': { network: networkWith('own') },
    'its network is no overlay network': { network: { Driver: 'bridge' } },
    'it has no health check': { health: undefined },
  },
  stop: { 'the engine fails to list its network': { network: undefined } },
  'stop starting': { 'it is not healthy yet': { health: 'starting' } },
  'stop old': { 'it has run for hours': { minutes: 120 } },
  'stop unneeded': {
    'it has opened no port': { listeners: [] },
    'it listens only on the loopback interface': { listeners: ['127.0.0.1', '127.0.0.11', '::1'] },
    'visitors reach it at a host port': { hostPorts: { '80/tcp': [{}] } },
    'visitors reach it at a host port for UDP': { hostPorts: udpPorts(51_820) },
  },
  'stop has-data': {
    'it has a database outside its volumes': { files: [{ file: '/app/db.sqlite', isDatabase: true }] },
    'it has files in an unnamed volume': { files: [{ file: '/data/report.pdf', isDatabase: false }] },
    'the storage driver hides its files': { files: null },
  },
  'wait unregistered': {
    'its service is being updated': { service: { UpdateStatus: { State: 'updating' } } },
    'it needs a forced update while a release may still write its service': {
      ...ON_FAILURE,
      lockedMinutesAgo: 0,
      service: { CreatedAt: minutesAgo(20), UpdateStatus: { State: 'completed', StartedAt: minutesAgo(10) } },
    },
  },
  'none unregistered': {
    "its service's update is paused": { service: { UpdateStatus: { State: 'paused' } } },
    'its restart policy says that it must not run twice': { policy: { Condition: 'none' } },
    'a forced update would restart another replica': { ...ON_FAILURE, replicas: 2 },
    'Swarm has rolled its forced update back': { ...ON_FAILURE, otherTasks: [FAILED_RESTART] },
  },
};

// test/e2e/unregistered-tasks.long.test.ts causes the fault on real engines.
describe('a task that Docker may have left out of its network', () => {
  for (const [condition, changes] of Object.entries(RESTARTED)) {
    it(`is stopped once, with its grace period, if ${condition}`, async () => {
      assert.deepEqual((await checkAndRepair(changes)).writes, ['/containers/box/stop?t=90']);
    });
  }

  for (const policy of [ON_FAILURE.policy, { Condition: 'any', MaxAttempts: 3 }]) {
    it(`gets one forced update, although the command is repeated, with ${JSON.stringify(policy)}`, async () => {
      assert.deepEqual((await checkAndRepair({ policy })).writes, ['/services/web/update?version=7']);
    });
  }

  it('gets its forced update during the release that has created or updated its service', async () => {
    const UpdateStatus = { State: 'completed', StartedAt: minutesAgo(8) };
    for (const service of [{ CreatedAt: minutesAgo(8) }, { CreatedAt: minutesAgo(20), UpdateStatus }]) {
      const { writes } = await checkAndRepair({ ...ON_FAILURE, lockedMinutesAgo: 0, service });
      assert.deepEqual(writes, ['/services/web/update?version=7']);
    }
  });

  it('is found by a later check if it opens its port only after an import', async () => {
    assert.deepEqual((await checkAndRepair({ opensLate: true })).rounds, ['stop unneeded', 'stop unregistered']);
  });

  it('is found by a later check if the search runs out of time', async () => {
    assert.deepEqual((await checkAndRepair({ diskHangsOnce: true })).rounds, ['stop', 'stop unregistered']);
  });

  it('is stopped again if the engine refuses, and the report says why', async () => {
    const { rounds, writes } = await checkAndRepair({ refusesStopOnce: true });
    assert.deepEqual([rounds, writes.length], [['stop unregistered busy', 'stop unregistered'], 2]);
  });

  it('is not listed if it is a job, or while Swarm still waits for its health', async () => {
    for (const changes of [{ service: { Spec: { Mode: { ReplicatedJob: {} } } } }, { state: 'starting' }]) {
      assert.deepEqual((await checkAndRepair(changes)).rounds, []);
    }
  });

  for (const [found, situations] of Object.entries(SPARED)) {
    for (const [condition, changes] of Object.entries(situations)) {
      it(`keeps running if ${condition}`, async () => {
        assert.deepEqual(await checkAndRepair(changes), { rounds: [found, found], writes: [] });
      });
    }
  }
});
