import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { Json } from '../../../../../lib/base/json-value.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { UPDATE_MONITOR_NS } from '../../../../../lib/services/rules/updates/safe-updates.ts';
import { committed } from '../../../../support/cluster.ts';
import { at } from '../../json-paths.ts';
import { serviceSpec, write } from '../../samples.ts';
import { GIB, node, planWeb, type Swarm, task, web } from './planning.ts';

const ADDRESS = { Labels: { 'everswarm.host': 'shop.example.com' } };
const HEALTHCHECK = { 'Container.Healthcheck.Test': ['CMD', 'true'] };
const VOLUME = {
  'Container.Mounts': [
    { Type: 'volume', Source: 'shop_data', Target: '/data', VolumeOptions: { DriverConfig: { Name: 'nfs' } } },
  ],
};
const HOST_PORT = { 'EndpointSpec.Ports': [{ TargetPort: 80, PublishedPort: 80, PublishMode: 'host' }] };
const NEWER = { 'Container.Image': 'nginx:2' };
const reserving = (gib: number) => ({ 'TaskTemplate.Resources.Reservations.MemoryBytes': gib * GIB });
const ROLLS_BACK = { Parallelism: 1, FailureAction: 'rollback', Monitor: UPDATE_MONITOR_NS };

async function change(values: Readonly<Record<string, Json>>, swarm: Swarm = {}) {
  const { changes, notes } = await planWeb(web(values), swarm);
  const { spec = {}, lines = [] } = changes.find(({ name }) => name === 'web') ?? {};
  return { spec, lines, notes, update: at(spec, 'UpdateConfig'), order: at(spec, 'UpdateConfig', 'Order') };
}

describe('the defaults for updates', () => {
  it('roll back a failed update, one task at a time', async () => {
    const { update, lines } = await change({});
    assert.deepEqual([update, lines], [ROLLS_BACK, ['a failed update rolls back']]);
  });

  it('start the new task of a new service with an address first, also in a rollback', async () => {
    const { spec, update, lines, notes } = await change({ ...ADDRESS, ...HEALTHCHECK });
    assert.deepEqual(update, { ...ROLLS_BACK, Order: 'start-first' });
    assert.deepEqual(at(spec, 'RollbackConfig'), { Parallelism: 1, Order: 'start-first' });
    assert.deepEqual([lines, notes], [['an update starts the new task first', 'a failed update rolls back'], []]);
  });

  it('leave alone what the file says', async () => {
    const UpdateConfig = { Parallelism: 0, Order: 'stop-first', FailureAction: 'pause' };
    const { update, lines } = await change({ ...ADDRESS, UpdateConfig });
    assert.deepEqual([update, lines], [UpdateConfig, []]);
    const watched = await change({ UpdateConfig: { Parallelism: 2, Monitor: 7 } });
    assert.deepEqual(watched.update, { Parallelism: 2, Monitor: 7, FailureAction: 'rollback' });
  });

  it('pause between several replicas that start first, so that Swarm notices a task that has exited', async () => {
    const delayOf = async (Replicas: number, more = {}) =>
      at((await change({ ...ADDRESS, Mode: { Replicated: { Replicas } }, ...more })).update, 'Delay');
    assert.deepEqual([await delayOf(1), await delayOf(2)], [undefined, 2e9]);
    assert.equal(await delayOf(2, { UpdateConfig: { Delay: 7e9 } }), 7e9);
  });

  it('skip a service whose data outlives its tasks', async () => {
    const mounted = async (mount: Json) => (await change({ ...ADDRESS, 'Container.Mounts': [mount] })).update;
    assert.equal((await change({ ...ADDRESS, ...VOLUME })).update, undefined);
    assert.equal(await mounted({ Type: 'bind', Source: '/srv/db', Target: '/data' }), undefined);
    assert.ok(await mounted({ Type: 'bind', Source: '/etc/hostname', Target: '/name', ReadOnly: true }));
    assert.ok(await mounted({ Type: 'bind', Source: '/var/run/docker.sock', Target: '/docker.sock' }));
    assert.ok(await mounted({ Type: 'tmpfs', Target: '/tmp' }));
  });

  it('skip jobs and services that end by themselves, because a rollback would run the old migration', async () => {
    const restart = (Condition: string) => ({ 'TaskTemplate.RestartPolicy': { Condition } });
    for (const values of [{ Mode: { ReplicatedJob: {} } }, restart('none'), restart('on-failure')]) {
      assert.equal((await change(values)).update, undefined);
    }
    assert.deepEqual((await change({ ...restart('on-failure'), ...HEALTHCHECK })).update, ROLLS_BACK);
  });

  it('skip a migration that shares the healthcheck of its application', async () => {
    const values = { ...HEALTHCHECK, 'TaskTemplate.RestartPolicy.Condition': 'on-failure' };
    const after = async (state: string) =>
      (await change({ ...values, ...NEWER }, { current: web(values), facts: { tasks: [task(state)] } })).update;
    assert.deepEqual([await after('complete'), await after('failed')], [undefined, undefined]);
    assert.deepEqual(await after('running'), ROLLS_BACK);
  });

  it('skip a task that Swarm repeats after a long delay, such as an hourly backup', async () => {
    const every = async (seconds: number) =>
      (await change({ 'TaskTemplate.RestartPolicy.Delay': seconds * 1e9 })).update;
    assert.deepEqual([await every(3600), await every(30)], [undefined, ROLLS_BACK]);
  });

  it('stop the old task first if both would need one port', async () => {
    for (const values of [HOST_PORT, { 'TaskTemplate.Networks': [{ Target: 'host' }] }]) {
      const { order, lines } = await change({ ...ADDRESS, ...values });
      assert.equal(order, undefined);
      assert.match(lines[0] ?? '', /stops the old task first, because two tasks can't share a port/);
    }
  });

  it('start the new task first only if a machine has room for it', async () => {
    const startsFirst = async (values: Readonly<Record<string, Json>>, swarm: Swarm = {}) =>
      (await change({ ...ADDRESS, ...values }, swarm)).order === 'start-first';
    const two = { 'Mode.Replicated.Replicas': 2 };
    const alone = { 'TaskTemplate.Placement.MaxReplicas': 1 };
    assert.ok(await startsFirst(reserving(1.5)));
    assert.ok(!(await startsFirst({ ...reserving(1.5), ...two })));
    assert.ok(!(await startsFirst({ ...reserving(1.5), 'TaskTemplate.Placement.Constraints': ['Node.ID == node1'] })));
    assert.ok(!(await startsFirst(reserving(1.5), { facts: { nodes: [node(1), node(2, { isReady: false })] } })));
    assert.ok(
      !(await startsFirst(reserving(1.5), { otherWrites: [write('db', web(reserving(1), serviceSpec('db')))] })),
    );
    assert.ok(await startsFirst(alone));
    assert.ok(!(await startsFirst({ ...alone, ...two })));
    assert.ok(await startsFirst({ ...reserving(1), Mode: { Global: {} } }));
    assert.ok(!(await startsFirst({ ...reserving(1.5), Mode: { Global: {} } })));

    const { spec } = committed();
    const workers = spec.groups['workers'] ?? assert.fail();
    const allocation = { kind: 'size', size: 2, range: { min: 2, max: 5 } } as typeof workers.allocation;
    const cluster = { ...spec, groups: { ...spec.groups, workers: { ...workers, allocation } } };
    assert.ok(await startsFirst({ ...reserving(1.5), ...two }, { options: { spec: cluster } }), 'the group can grow');
  });

  it('start the new task of a running server first from its next change, and not before', async () => {
    const values = { ...ADDRESS, ...HEALTHCHECK };
    const { update, notes } = await change({ ...values, ...NEWER }, { current: web(values) });
    assert.deepEqual([update, notes], [{ ...ROLLS_BACK, Order: 'start-first' }, []]);
    assert.equal((await change(values, { current: web(values) })).update, undefined);
  });

  it('keep start-first while the machines are full, and give it up for a host port or a volume', async () => {
    const values = { ...ADDRESS, ...HEALTHCHECK, ...reserving(1) };
    const current = (await change(values)).spec;
    const full = await change({ ...values, ...NEWER }, { current, facts: { nodes: [node(1, { memory: 0 })] } });
    assert.equal(full.order, 'start-first');
    assert.match(full.notes.join(), /no machine has room for another task of web/);
    assert.equal((await change({ ...values, ...HOST_PORT }, { current })).order, undefined);
    assert.equal((await change({ ...values, ...VOLUME }, { current })).update, undefined);
  });

  it('do not roll back to the spec of a paused update, which would stop the task that still serves', async () => {
    const current = web({ UpdateConfig: { Parallelism: 1, Order: 'start-first' } });
    const facts = { tasks: [task('starting'), task('running', { isOutdated: true })] };
    const { update } = await change(NEWER, { current, update: 'paused', facts });
    assert.deepEqual(update, { Parallelism: 1, Order: 'start-first' });
  });

  it('say that a service with an address has no health check', async () => {
    assert.match((await change(ADDRESS)).notes.join(), /^web has no healthcheck; .* before it is ready$/);
    assert.deepEqual((await change({})).notes, []);
  });

  it('change nothing for an unchanged file, whether it was deployed with them or without', async () => {
    const parts = [
      ...[ADDRESS, HEALTHCHECK, VOLUME, HOST_PORT, reserving(1.5), { 'Mode.Replicated.Replicas': 2 }],
      ...[{ 'UpdateConfig.Order': 'start-first' }, { 'UpdateConfig.FailureAction': 'rollback' }],
      ...[{ 'UpdateConfig.Delay': 5 }, { 'RollbackConfig.Parallelism': 2 }],
    ];
    const unchanged = fc.property(fc.subarray<object>(parts), fc.boolean(), async (some, isFull) => {
      const file = web(Object.assign({}, ...some));
      const deployed = (await planWeb(file)).changes[0]?.spec as ServiceSpec;
      const facts = { nodes: [node(1, isFull ? { memory: 0 } : {})] };
      for (const current of [file, deployed]) assert.deepEqual((await planWeb(file, { current, facts })).changes, []);
    });
    await fc.assert(unchanged, { numRuns: 100, seed: 47 });
  });
});
