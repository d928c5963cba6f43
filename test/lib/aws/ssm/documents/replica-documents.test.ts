import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { documentScript } from '../../../../../lib/aws/ssm/documents/documents.ts';
import type { CommandRunner } from '../../../../../lib/aws/ssm/run-command.ts';
import { systemClock } from '../../../../../lib/base/system-clock.ts';
import { scaleServices } from '../../../../../lib/controller/replicas/act.ts';
import { listReplicas } from '../../../../../lib/controller/replicas/observe.ts';
import { StubMachine } from '../../machine.ts';

const ME = 'i-0000000a';
const LONG_AGO = '2020-01-01T00:00:00.123456789Z';
const LABELS = { 'everswarm.replicas': '2-10', 'everswarm.cpu': '60%' };

const specOf = (Name: string, Replicas = 2, Labels: object = LABELS) => ({
  Name,
  Labels,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { Resources: { Reservations: { NanoCPUs: 5e8 } }, ContainerSpec: { StopGracePeriod: 1e10 } },
});
const service = (ID: string, more: object = {}) => ({
  ...{ ID, Version: { Index: 7 }, CreatedAt: LONG_AGO, UpdatedAt: LONG_AGO, Spec: specOf(ID), ...more },
});

const network = (Name: string, Driver: string, Config: readonly object[] | null) => ({
  ...{ Id: `${Name}-id`, Name, Driver, Ingress: Name === 'ingress', IPAM: { Config } },
});
const NETWORKS = [
  network('ingress', 'overlay', [{ Subnet: '10.128.0.0/24' }]),
  network('back', 'overlay', [{ Subnet: '10.9.0.0/16', IPRange: '10.9.1.0/25' }]),
  network('bridge', 'bridge', [{ Subnet: '172.17.0.0/16' }]),
  network('unallocated', '', null),
];

/** A manager whose engine has these services. It refuses to write those named `raced` and `broken`. */
async function manager(services: readonly { readonly ID: string }[], tasks: readonly object[] = []) {
  const made = await StubMachine.create();
  await made.stub('systemctl', 'echo active');
  const writes: Record<string, unknown> = {};
  const server = createServer(async (request, response) => {
    const { url = '' } = request;
    const [, kind, id] = url.split(/[/?]/);
    const answer = (status: number, body: unknown) => response.writeHead(status).end(JSON.stringify(body));
    const lists: Record<string, unknown> = { services, tasks, networks: NETWORKS, nodes: [{}, {}, {}] };
    const found = id === undefined || kind === 'tasks' ? lists[kind ?? ''] : services.find(({ ID }) => ID === id);
    if (request.method === 'GET') return answer(found ? 200 : 404, found ?? { message: 'not found' });
    if (id === 'raced') return answer(500, { message: 'rpc error: code = Unknown desc = update out of sequence' });
    if (id === 'broken') return answer(503, { message: 'no\nleader' });
    writes[url] = JSON.parse(await text(request));
    return answer(200, {});
  });
  await once(server.listen({ path: made.paths.dockerSocket }), 'listening');
  const runner: CommandRunner = {
    async run({ document, parameters }) {
      const { code, stdout, stderr } = await made.run(documentScript('demo', document, made.paths), parameters);
      return new Map([[ME, { kind: 'finished', exitCode: code, stdout, stderr }]]);
    },
  };
  return {
    runner,
    writes,
    async scale(clock = systemClock, ids = services.map(({ ID }) => ID)) {
      const orders = ids.map((id) => ({ id, version: 7, replicas: 5 }));
      return [...(await scaleServices({ runner, clock }, { via: ME, orders })).values()];
    },
    async [Symbol.asyncDispose]() {
      server.close();
      await made[Symbol.asyncDispose]();
    },
  };
}

describe('the document replicas', { concurrency: true }, () => {
  it('lists the services with a label, and the newest task of each slot', async () => {
    const task = (Slot: number, Index: number, Status: object, NodeID?: string) => ({
      ...{ ServiceID: 'web', Slot, Version: { Index }, Status, NodeID, UpdatedAt: LONG_AGO },
    });
    const web = service('web', { Spec: specOf('web', 3, { ...LABELS, 'everswarm.disk.data': 'x', secret: 'y' }) });
    await using engine = await manager(
      [web, service('plain', { Spec: specOf('plain', 1, {}) })],
      [
        task(1, 9, { State: 'running' }, 'a'),
        task(1, 8, { State: 'running' }, 'b'),
        task(2, 9, { State: 'pending', Err: 'no suitable node (insufficient resources on 1 node)' }),
        task(3, 9, { State: 'preparing', Err: 'no suitable node' }, 'b'),
      ],
    );
    const listed = await listReplicas(engine.runner, ME);
    assert.ok(listed.seen);
    const [{ labels, reserved, replicas, tasks } = assert.fail(), ...others] = listed.value.services;
    assert.deepEqual([labels, reserved, replicas, others], [{ ...LABELS, 'everswarm.disk.data': 'x' }, 500, 3, []]);
    assert.deepEqual(
      tasks.map(({ nodeId, state }) => `${nodeId} ${state}`),
      ['a running', 'undefined unplaced', 'b starting'],
    );
  });

  it("doesn't take a task for a new one after its machine has registered with a leader", async () => {
    const task = { ServiceID: 'web', Slot: 1, Version: { Index: 9 }, NodeID: 'a', CreatedAt: LONG_AGO };
    const Status = { State: 'running', Timestamp: LONG_AGO };
    await using engine = await manager([service('web')], [{ ...task, Status, UpdatedAt: new Date().toISOString() }]);
    const listed = await listReplicas(engine.runner, ME);
    assert.equal(listed.seen && listed.value.services[0]?.tasks[0]?.age, 180_000);
  });

  it('counts all services and declared tasks in the networks of a service', async () => {
    const joined = (id: string, Mode: object, networks: readonly string[], PublishMode?: string) => {
      const TaskTemplate = { Networks: networks.map((name) => ({ Target: `${name}-id` })) };
      const EndpointSpec = PublishMode && { Ports: [{ PublishMode }] };
      return service(id, { Spec: { ...specOf(id, 0, id === 'web' ? LABELS : {}), Mode, TaskTemplate, EndpointSpec } });
    };
    await using engine = await manager([
      joined('web', { Replicated: { Replicas: 100 } }, ['back', 'bridge'], 'ingress'),
      joined('agent', { Global: {} }, ['back'], 'host'),
      joined('batch', { ReplicatedJob: { MaxConcurrent: 20 } }, ['back', 'unallocated']),
      joined('other', { Replicated: { Replicas: 7 } }, [], 'ingress'),
    ]);
    const listed = await listReplicas(engine.runner, ME);
    assert.ok(listed.seen);
    assert.deepEqual(
      listed.value.services[0]?.networks.map(({ id, ...counts }) => counts),
      [
        { name: 'ingress', isIngress: true, blocks: ['10.128.0.0/24'], machines: 3, services: 2, tasks: 107 },
        { name: 'back', isIngress: false, blocks: ['10.9.1.0/25'], machines: 3, services: 3, tasks: 123 },
      ],
    );
  });

  it('tells an update from a scaling and a creation, and lists the oldest hundred', async () => {
    await using engine = await manager([
      service('a', { PreviousSpec: specOf('a', 9, { ...LABELS, 'everswarm.rolled-back': LONG_AGO }) }),
      service('b', { PreviousSpec: { ...specOf('b'), TaskTemplate: {} } }),
      service('c', { PreviousSpec: specOf('c'), UpdateStatus: { State: 'completed' } }),
      ...Array.from({ length: 100 }, (_, number) => service(`${number}`, { CreatedAt: '2021-01-01T00:00:00Z' })),
    ]);
    const listed = await listReplicas(engine.runner, ME);
    assert.ok(listed.seen);
    const { services, total } = listed.value;
    assert.deepEqual(
      services.slice(0, 4).map(({ deployedFor }) => deployedFor !== undefined),
      [false, true, true, false],
    );
    assert.deepEqual([services.length, total], [100, 103]);
  });
});

describe('the document scale', { concurrency: true }, () => {
  it('changes only the replicas, and keeps the news of a rollback in a label', async () => {
    const marked = { ...LABELS, 'everswarm.rolled-back': LONG_AGO };
    await using engine = await manager([
      service('a', { Spec: specOf('a', 2, marked) }),
      service('b', { UpdateStatus: { State: 'rollback_completed', StartedAt: LONG_AGO } }),
      service('c', { Spec: specOf('c', 2, marked), UpdateStatus: { State: 'completed' } }),
    ]);
    assert.deepEqual(
      (await engine.scale()).map(({ kind }) => kind),
      ['scaled', 'scaled', 'scaled'],
    );
    assert.deepEqual(engine.writes, {
      '/services/a/update?version=7': specOf('a', 5, marked),
      '/services/b/update?version=7': specOf('b', 5, marked),
      '/services/c/update?version=7': specOf('c', 5),
    });
  });

  it('leaves a service alone that has changed, is gone, or has an unfinished update', async () => {
    const states = ['updating', 'paused', 'rollback_started', 'rollback_paused'];
    const services = [
      ...states.map((State, number) => service(`s${number}`, { UpdateStatus: { State } })),
      service('newer', { Version: { Index: 8 } }),
      service('raced'),
      service('broken'),
    ];
    await using engine = await manager(services);
    const outcomes = await engine.scale(systemClock, ['gone', ...services.map(({ ID }) => ID)]);
    assert.deepEqual(outcomes.pop(), { kind: 'failed', reason: `${ME}: no leader` });
    assert.deepEqual([outcomes, engine.writes], [Array(7).fill({ kind: 'changed' }), {}]);
  });

  it('does nothing once it has expired', async () => {
    await using engine = await manager([service('web')]);
    const [outcome] = await engine.scale({ ...systemClock, now: () => Date.now() - 60_000 });
    assert.match(outcome?.kind === 'failed' ? outcome.reason : '', /the command has expired/);
    assert.deepEqual(engine.writes, {});
  });
});
