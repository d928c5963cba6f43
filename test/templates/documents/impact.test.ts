import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseCopies, parseWorkloads } from '../../../lib/controller/observe/impact.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

type EngineAnswer = readonly [status: number, body: unknown];

/** A machine whose engine gives these answers, by path. Any other path is not found. */
async function createMachine(answers: Map<string, EngineAnswer>) {
  const machine = await StubMachine.create();
  await machine.stub('systemctl', 'echo active');
  await machine.stub('curl', `echo ${ME}`);
  const asked: string[] = [];
  const engine = createServer(({ url = '' }, response) => {
    const [path = ''] = url.split('?');
    const [status, body] = answers.get(url) ?? answers.get(path) ?? [404, { message: 'not found' }];
    asked.push(path);
    response.writeHead(status).end(JSON.stringify(body));
  });
  await once(engine.listen(machine.paths.dockerSocket), 'listening');
  return {
    machine,
    asked,
    async report(step: string, images = '') {
      const script = documentScript('demo', 'impact', machine.paths);
      const { stdout, stderr } = await machine.run(script.replace('{{ step }}', step).replace('{{ images }}', images));
      assert.equal(stderr, '');
      return stdout;
    },
    async [Symbol.asyncDispose]() {
      engine.close();
      await machine[Symbol.asyncDispose]();
    },
  };
}

const TEMPLATE = {
  Resources: { Reservations: { MemoryBytes: 2 ** 28 } },
  Placement: { Constraints: ['node.labels.a == b'] },
};
const service = (Name: string, Image: string) => ({
  ID: Name,
  Spec: { Name, Mode: { Replicated: {} }, TaskTemplate: { ...TEMPLATE, ContainerSpec: { Image } } },
});
const NODE = {
  ID: 'n1',
  Spec: { Labels: { a: 'b', unused: 'c' } },
  Status: { State: 'ready' },
  Description: { Resources: { NanoCPUs: 2e9, MemoryBytes: 2 ** 30 } },
};

it('impact takes an image for missing only if its registry has said so', async () => {
  const services = [service('gone', 'r.test/gone'), service('denied', 'r.test/denied'), service('public', 'nginx')];
  const answers = new Map<string, EngineAnswer>([
    ['/services', [200, services]],
    ['/nodes', [200, [NODE]]],
    ['/tasks', [200, [{ ServiceID: 'gone', NodeID: 'n1', Status: { State: 'running' }, Spec: TEMPLATE }]]],
    ['/distribution/r.test/gone/json', [404, { message: 'manifest unknown: Requested image not found' }]],
    ['/distribution/r.test/denied/json', [403, { message: 'denied: not authorized' }]],
    ['/distribution/nginx/json', [200, {}]],
  ]);
  await using made = await createMachine(answers);
  const list = async () => parseWorkloads(await made.report('workloads'), ME) ?? assert.fail();
  const listMissing = async () => (await list()).services.flatMap((one) => (one.isImageMissing ? one.name : []));

  const { services: listed, nodes } = await list();
  assert.deepEqual(listed[0]?.runsOn, ['n1']);
  assert.deepEqual(nodes, [{ id: 'n1', attributes: { 'node.labels.a': 'b' }, free: { cpus: 2_000, memoryMiB: 768 } }]);
  answers.set('/distribution/r.test/gone/json', [500, { message: 'connection refused' }]);
  assert.deepEqual(await listMissing(), ['gone'], 'a silent registry leaves its last answer in force');
  answers.set('/distribution/r.test/gone/json', [200, {}]);
  assert.deepEqual(await listMissing(), []);
  assert.equal(made.asked.filter((path) => path.includes('nginx')).length, 1, 'Docker Hub counts each question');
});

it("impact takes a refusal of the machine's credentials for evidence, but no rate limit or outage", async () => {
  const refusals: Readonly<Record<string, EngineAnswer>> = {
    expired: [500, { message: 'Head "https://r.test/v2/expired/manifests/1": denied: denied' }],
    limited: [403, { message: 'denied: rate limit exceeded' }],
    silent: [500, { message: 'dial tcp: connect: permission denied' }],
    wrong: [401, { message: 'unauthorized: incorrect username or password' }],
  };
  await using made = await createMachine(
    new Map<string, EngineAnswer>([
      ['/services', [200, Object.keys(refusals).map((name) => service(name, `r.test/${name}`))]],
      ['/nodes', [200, [NODE]]],
      ['/tasks', [200, []]],
      ...Object.entries(refusals).map(([name, answer]) => [`/distribution/r.test/${name}/json`, answer] as const),
    ]),
  );
  await made.machine.stub('docker-credential-everswarm', `echo '{"Username": "ada", "Secret": "old"}'`);
  const { services } = parseWorkloads(await made.report('workloads'), ME) ?? assert.fail();
  assert.deepEqual(
    services.flatMap((one) => (one.isImageMissing && one.isImageRefused ? one.name : [])),
    ['expired', 'wrong'],
  );
});

it('impact calls an update failed only if a new task would be like those that have failed', async () => {
  const updated = (name: string, State: string) => ({ ...service(name, 'new'), UpdateStatus: { State } });
  const task = (ServiceID: string, Image: string, State = 'running', ForceUpdate = 0) => {
    const CreatedAt = State === 'running' ? '2026-01-01T00:00:00Z' : '2026-01-02T00:00:00Z';
    return { ServiceID, NodeID: 'n1', CreatedAt, Status: { State }, Spec: { ContainerSpec: { Image }, ForceUpdate } };
  };
  const services = [
    updated('broken', 'paused'),
    updated('hiccup', 'paused'),
    updated('release', 'rollback_completed'),
    updated('restart', 'rollback_completed'),
  ];
  const tasks = [
    task('broken', 'old'),
    task('hiccup', 'new'),
    task('release', 'new'),
    task('release', 'bad', 'failed'),
    task('restart', 'new'),
    task('restart', 'new', 'rejected', 1),
  ];
  await using made = await createMachine(
    new Map<string, EngineAnswer>([
      ['/services', [200, services]],
      ['/nodes', [200, [NODE]]],
      ['/tasks', [200, tasks]],
    ]),
  );
  const listed = parseWorkloads(await made.report('workloads'), ME)?.services;
  assert.deepEqual(
    listed?.map(({ movement }) => movement?.update),
    ['failed', 'paused', 'done', 'failed'],
  );
});

it('impact says which services have a task that starts or is about to start', async () => {
  const task = (ServiceID: string, State: string, DesiredState = 'running', more = {}) => {
    return { ServiceID, NodeID: 'n1', DesiredState, Status: { State }, Spec: {}, ...more };
  };
  const starting = [task('checked', 'starting'), task('pulling', 'preparing'), task('restarted', 'ready', 'ready')];
  const tasks = [
    ...starting,
    task('healthy', 'running'),
    task('hourly', 'ready', 'ready', { Spec: { RestartPolicy: { Delay: 3600e9 } } }),
    task('lost', 'starting', 'running', { NodeID: 'gone' }),
    task('no-room', 'pending'),
    task('stopped', 'starting', 'shutdown'),
  ];
  await using made = await createMachine(
    new Map<string, EngineAnswer>([
      ['/services', [200, tasks.map(({ ServiceID }) => service(ServiceID, 'app'))]],
      ['/nodes', [200, [NODE]]],
      ['/tasks', [200, tasks]],
    ]),
  );
  const { services } = parseWorkloads(await made.report('workloads'), ME) ?? assert.fail();
  assert.deepEqual(
    services.flatMap(({ name, isStarting }) => (isStarting ? name : [])),
    starting.map(({ ServiceID }) => ServiceID),
  );
});

it("impact lists the machine's volumes that have data, and its copies of missing images", async () => {
  const answers = new Map<string, EngineAnswer>([['/images/api:1/json', [200, {}]]]);
  await using made = await createMachine(answers);
  await made.machine.put('full/file', 'data');
  const volume = (Name: string, folder: string, more = {}) => {
    return { Name, Driver: 'local', Mountpoint: join(made.machine.directory, folder), ...more };
  };
  const Volumes = [
    volume('data', 'full'),
    volume('empty', 'devices'),
    volume('disk', 'full', { Options: { type: 'ext4' } }),
    volume('rescued', 'full', { Labels: { 'everswarm.saved': '' } }),
  ];
  answers.set('/containers/json', [200, []]);
  answers.set('/volumes', [200, { Volumes }]);
  assert.deepEqual(parseCopies(await made.report('copies', 'api:1,api:2'), ME), {
    volumes: ['data', 'rescued'],
    images: ['api:1'],
    saved: ['rescued'],
    taskData: [],
    isUnfinished: false,
  });
});

it('impact lists the paths whose data a service may lose', async () => {
  const labelled = (name: string, Labels: object) => {
    const { ID, Spec } = service(name, '');
    return { ID, Spec: { ...Spec, Labels } };
  };
  const services = [
    labelled('cache', { 'everswarm.data': 'disposable' }),
    labelled('plain', { 'everswarm.mount./app': 'image' }),
    labelled('web', { 'everswarm.mount./app/thumbnails': 'skip' }),
  ];
  const lists = Object.entries({ '/services': services, '/nodes': [NODE], '/tasks': [] });
  await using made = await createMachine(new Map(lists.map(([path, list]) => [path, [200, list]])));
  const listed = parseWorkloads(await made.report('workloads'), ME)?.services ?? [];
  assert.deepEqual(
    listed.map(({ disposablePaths }) => disposablePaths),
    [['/'], undefined, ['/app/thumbnails']],
  );
});

describe("impact's search for a task's data", () => {
  const SQLITE = 'SQLite format 3';
  const ID = 'ab'.repeat(32);

  /** The task's files lie below `layer`, `image`, `volume` (anonymous, at /data) and `folder` (bound to /db). */
  async function search(
    files: Record<string, string>,
    { startedAgo = 3_600_000, isWritable = true, stoppedAgo = 0 } = {},
  ) {
    const answers = new Map<string, EngineAnswer>();
    await using made = await createMachine(answers);
    const at = (folder: string) => join(made.machine.directory, folder);
    const empty = ['layer', 'image', 'volume', 'folder', 'docker'].map((folder) => [`${folder}/empty`, '']);
    for (const [name = '', text = ''] of [...empty, ...Object.entries(files)]) await made.machine.put(name, text);
    const Created = new Date(Date.now() - startedAgo).toISOString();
    const container = {
      Id: ID,
      Created,
      State: { StartedAt: Created, FinishedAt: new Date(Date.now() - stoppedAgo).toISOString() },
      Config: { WorkingDir: '/app', Hostname: ID.slice(0, 12) },
      HostConfig: {},
      GraphDriver: { Data: { UpperDir: at('layer'), LowerDir: at('image') } },
      Mounts: [
        { Type: 'volume', Name: 'c'.repeat(64), RW: true, Destination: '/data', Source: at('volume') },
        { Type: 'bind', RW: isWritable, Destination: '/db', Source: at('folder') },
      ],
    };
    answers.set('/volumes', [200, { Volumes: [] }]).set('/info', [200, { DockerRootDir: at('docker') }]);
    const State = stoppedAgo === 0 ? 'running' : 'exited';
    answers.set('/containers/json?all=1', [
      200,
      [{ Id: ID, State, Labels: { 'com.docker.swarm.service.name': 'shop_web' } }],
    ]);
    answers.set(`/containers/${ID}/json`, [200, container]);
    const { taskData = [] } = parseCopies(await made.report('copies'), ME) ?? assert.fail();
    return taskData
      .map(
        ({ service, path, source, stoppedContainer }) =>
          `${stoppedContainer ?? service}:${path}${source ? ' on the machine' : ''}`,
      )
      .sort();
  }

  it('finds data outside all mounts, in an anonymous volume, and in a folder of the machine', async () => {
    const files = {
      'layer/app/uploads/cat.png': 'cat',
      'layer/app/storage/invoice.pdf': 'due',
      'layer/srv/shop.db': SQLITE,
      'volume/appendonly.aof': 'set',
      'folder/PG_VERSION': '17',
    };
    const paths = ['/app/storage', '/app/uploads', '/data', '/db on the machine', '/srv'];
    assert.deepEqual(
      await search(files),
      paths.map((path) => `shop_web:${path}`),
    );
  });

  it("takes neither caches, logs, certificates, the state of tools nor the image's files for data", async () => {
    const files = {
      'layer/tmp/uploads/part': 'half',
      'layer/app/storage/logs/app.log': 'line',
      'layer/app/report.txt': 'made again',
      'layer/letsencrypt/acme.json': '{}',
      'layer/root/.ipython/profile_default/history.sqlite': SQLITE,
      'layer/app/cities.db': SQLITE,
      'image/app/cities.db': SQLITE,
      [`volume/mnesia/rabbit@${ID.slice(0, 12)}/schema.DAT`]: 'queues',
      'folder/settings.json': '{}',
    };
    assert.deepEqual(await search(files), []);
  });

  it('finds data in a stopped container for two weeks, unless a command has copied it', async () => {
    const files = { 'layer/app/uploads/cat.png': 'cat', 'folder/PG_VERSION': '17' };
    const withCopy = (state: string) => ({ ...files, [`docker/everswarm-copy-${ID}`]: JSON.stringify({ state }) });
    assert.deepEqual(await search(withCopy('failed'), { stoppedAgo: 60_000 }), [`${ID.slice(0, 12)}:/app/uploads`]);
    assert.deepEqual(await search(withCopy('done'), { stoppedAgo: 60_000 }), []);
    assert.deepEqual(await search(files, { stoppedAgo: 15 * 86_400_000 }), []);
  });

  it('takes neither what a task writes during its start, nor a database that it only reads', async () => {
    const files = { 'layer/app/uploads/default.png': 'logo', 'folder/PG_VERSION': '17' };
    assert.deepEqual(await search(files, { startedAgo: 2_000, isWritable: false }), []);
  });
});
