import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { LOCK_PORTS } from '../../../lib/services/swarm/specs/lock-port.ts';
import { python } from './resources/python.ts';

/** Runs the steps as the controller does, and prints the counts of two checks. DNS, ports and files are given. */
const PROGRAM = `
import contextlib, io, time
given = json.loads(sys.argv.pop())
from everswarm.network import main, registration
registration.resolve = lambda container, name: set(given["dns"] if name == "web.1.task" else [])
sockets = [{"address": address, "port": 80} for address in given["listeners"]]
registration.listening_sockets = lambda process: [] if given["opensLate"] and not counts else sockets
registration.written_files = lambda container: given["files"]
if given["diskHangsOnce"]:
    registration.SEARCH_SECONDS = 1
    registration.written_files = lambda container: [] if counts else time.sleep(30) or []
def run(step):
    main.STEP = step
    with contextlib.redirect_stdout(io.StringIO()) as output:
        main.main()
    return dict(line.split(" ", 1) for line in output.getvalue().splitlines())
main.RESTARTABLE = run("list").get("restartable", "")
counts = []
for _ in range(2):
    counts.append(int(run("check").get("unregistered", 0)))
    if given["nextCheckFails"]:
        main.RESTARTABLE = "garbled"
        run("check")
    try:
        run("repair")
    except registration.Refused as refusal:
        counts.append(str(refusal))
print(json.dumps(counts))`;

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
  health: 'healthy',
  minutes: 2,
  listeners: ['0.0.0.0'],
  hostPorts: null as object | null,
  dns: [] as string[],
  network: { Peers: PEERS } as object | undefined,
  stopsSlowly: false,
  refusesStopOnce: false,
  diskHangsOnce: false,
  nextCheckFails: false,
  opensLate: false,
  files: [] as object[] | null,
};
type Situation = typeof FORGOTTEN;

function answersFor(given: Situation, query: URLSearchParams): Record<string, unknown> {
  const filters = query.get('filters') ?? '';
  const lan = { NetworkID: 'lan', EndpointID: 'lan', IPAddress: '172.20.0.2' };
  const NetworkSettings = { Networks: { lan, app: { NetworkID: 'app', EndpointID: 'own', IPAddress: '10.0.1.5' } } };
  const isListed = !filters.includes('health') || filters.includes(`"${given.health}"`);
  const listed = { Id: 'box', Labels: { 'com.docker.swarm.task.id': 'task' }, NetworkSettings };
  return {
    '/services': [{ ID: 'web', Spec: { Name: 'web', Mode: { Replicated: {} } }, ...given.service }],
    '/networks': [],
    '/networks/app': query.has('verbose') ? given.network : { Peers: PEERS },
    '/networks/lan': { Driver: 'macvlan' },
    '/tasks': [
      {
        ID: 'task',
        ServiceID: 'web',
        CreatedAt: minutesAgo(given.minutes),
        // Docker refreshes this time after an election.
        Status: { State: given.state, Timestamp: minutesAgo(1) },
        Spec: { RestartPolicy: given.policy, ContainerSpec: { StopGracePeriod: 90e9 } },
      },
    ],
    '/containers/json': [
      { ...listed, Id: 'old', Labels: { 'com.docker.swarm.task.id': 'old' } },
      ...(isListed ? [listed] : []),
    ],
    '/containers/box/json': {
      Id: 'box',
      Name: '/web.1.task',
      State: { Pid: 7, StartedAt: minutesAgo(given.minutes) },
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
  await using engine = createServer(({ method, url = '' }, response) => {
    if (method !== 'GET') {
      writes.push(url);
      if (given.refusesStopOnce && writes.length === 1) response.writeHead(500).end('{"message":"busy"}');
      else if (!given.stopsSlowly) response.writeHead(204).end();
      return;
    }
    const { pathname, searchParams } = new URL(url, 'http://engine');
    const answer = answersFor(given, searchParams)[pathname];
    response.writeHead(answer === undefined ? 500 : 200).end(JSON.stringify(answer));
  });
  const paths = ['docker.sock', 'netns', 'memory'].map((name) => join(folder.path, name));
  await once(engine.listen(paths[0]), 'listening');
  return { counts: await python(PROGRAM, [...paths, 'list', JSON.stringify(given)]), writes };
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

const SPARED: Record<string, Partial<Situation>> = {
  'DNS has its name': { dns: ['10.0.1.5'] },
  'only DNS lacks it': { network: networkWith('own') },
  'the engine fails to list its network': { network: undefined },
  'its network is no overlay network': { network: { Driver: 'bridge' } },
  'Swarm still waits for its health': { state: 'starting' },
  'it is not healthy yet': { health: 'starting' },
  'it has run for hours': { minutes: 120 },
  'it has opened no port': { listeners: [] },
  'it listens only on the loopback interface': { listeners: ['127.0.0.1', '127.0.0.11', '::1'] },
  'visitors reach it at a host port': { hostPorts: { '80/tcp': [{}] } },
  'Swarm restarts it only after a failure': { policy: { Condition: 'on-failure' } },
  'its restarts are limited': { policy: { Condition: 'any', MaxAttempts: 3 } },
  'visitors reach it at a host port for UDP': { hostPorts: udpPorts(51_820) },
  'it has a database outside its volumes': { files: [{ file: '/app/db.sqlite', isDatabase: true }] },
  'it has files in an unnamed volume': { files: [{ file: '/data/report.pdf', isDatabase: false }] },
  'the storage driver hides its files': { files: null },
  'it is a job': { service: { Spec: { Name: 'web', Mode: { ReplicatedJob: {} } } } },
  'its service is being updated': { service: { UpdateStatus: { State: 'updating' } } },
  "its service's update is paused": { service: { UpdateStatus: { State: 'paused' } } },
};

// test/e2e/unregistered-tasks.long.test.ts causes the fault on real engines.
describe('a task that Docker may have left out of its network', () => {
  for (const [condition, changes] of Object.entries(RESTARTED)) {
    it(`is stopped once, with its grace period, if ${condition}`, async () => {
      assert.deepEqual(await checkAndRepair(changes), { counts: [1, 0], writes: ['/containers/box/stop?t=90'] });
    });
  }

  it('is found by a later check if it opens its port only after an import', async () => {
    assert.deepEqual((await checkAndRepair({ opensLate: true })).counts, [0, 1]);
  });

  it('is found by a later check if the search runs out of time', async () => {
    assert.deepEqual((await checkAndRepair({ diskHangsOnce: true })).counts, [0, 1]);
  });

  it('is stopped again if the engine refuses, and the failed repair says why', async () => {
    const { counts, writes } = await checkAndRepair({ refusesStopOnce: true });
    assert.deepEqual([counts, writes.length], [[1, 'busy', 1], 2]);
  });

  it('keeps running if a newer check has failed', async () => {
    assert.deepEqual(await checkAndRepair({ nextCheckFails: true }), { counts: [1, 0], writes: [] });
  });

  for (const [condition, changes] of Object.entries(SPARED)) {
    it(`keeps running if ${condition}`, async () => {
      assert.deepEqual(await checkAndRepair(changes), { counts: [0, 0], writes: [] });
    });
  }
});
