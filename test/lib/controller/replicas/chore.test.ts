import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterWithQuorum } from '../../../../lib/cluster/cluster.ts';
import { REPLICA_LIMITS } from '../../../../lib/cluster/replicas/labels.ts';
import type { ScaleOutcome } from '../../../../lib/controller/replicas/act.ts';
import { ReplicaChore } from '../../../../lib/controller/replicas/chore.ts';
import type { ReplicaReadings } from '../../../../lib/controller/replicas/plan/readings.ts';
import { planReplicas } from '../../../../lib/controller/replicas/plan/replicas.ts';
import { stage } from '../stage.ts';
import { MINUTE, readingsOf, times } from './plan/scene.ts';

interface Check {
  readonly outcome?: ScaleOutcome;
  readonly mayAct?: boolean;
  readonly size?: object;
  /** Runs after the pass has read the records. */
  meanwhile?(): Promise<unknown>;
}

async function scene() {
  const { clock, store } = await stage();
  const commands: number[] = [];
  let wakes = 0;
  async function check(
    readings: ReplicaReadings,
    { outcome = { kind: 'scaled' }, mayAct = true, size, meanwhile }: Check = {},
  ) {
    await clock.advance(MINUTE);
    const { records } = await store.load();
    await meanwhile?.();
    const chore = new ReplicaChore({
      store: {
        ...store,
        wake: async () => void wakes++,
        async putRevised(kind, record, events) {
          assert.ok(events.length < 100, 'a transaction of DynamoDB has at most 100 items');
          return await store.putRevised(kind, record, events);
        },
      },
      clock,
      plan: planReplicas,
      list: async () => ({ seen: true, value: readings.list }),
      measure: async () => readings.usage,
      async scale({ orders }) {
        commands.push(...orders.map(({ replicas }) => replicas));
        return new Map(orders.map(({ id }) => [id, outcome]));
      },
    });
    const groups = size === undefined ? [] : [{ spec: { allocation: size } }];
    const cluster: ClusterWithQuorum = Object({ records, groups, swarm: { machines: readings.machines } });
    const list = { services: [], total: 0, hasAllSuspects: true };
    await chore.run({ cluster, list, via: 'i-0', signal: new AbortController().signal, mayAct: async () => mayAct });
    return chore.hasRecord((await store.load()).records);
  }
  const log = async () =>
    (await store.events(20)).map(({ kind, subject, reason }) => `${kind} ${subject}: ${reason}`).reverse();
  return { store, check, commands, log, wakes: () => wakes };
}

const BUSY = readingsOf([120, 120]);
const GROWN = readingsOf(times(4, 60));
const LOGGED = 'action web: from 2 to 4 replicas: its tasks used 120% of their CPU reservation (target 60%)';

describe('the chore for replicas', () => {
  it('logs a scaling once', async () => {
    const { check, commands, log } = await scene();
    await check(BUSY);
    assert.deepEqual(await log(), [LOGGED]);
    await check(GROWN);
    assert.deepEqual([commands, await log()], [[4], [LOGGED]]);
  });

  it('logs a failure once, tries again, and logs a scaling whose answer was lost', async () => {
    const { check, commands, log } = await scene();
    for (const readings of [BUSY, BUSY, GROWN])
      await check(readings, { outcome: { kind: 'failed', reason: 'no answer' } });
    assert.deepEqual(
      [commands, await log()],
      [
        [4, 4],
        ['action-failed web: from 2 to 4: no answer', LOGGED],
      ],
    );
  });

  it('logs the scalings of as many services as it follows', async () => {
    const { store, check } = await scene();
    const [tooFew] = readingsOf([60]).list.services;
    assert.ok(tooFew);
    const services = Array.from({ length: REPLICA_LIMITS.services }, (_, at) => ({ ...tooFew, id: `s${at}` }));
    await check({ ...BUSY, list: { services, total: services.length } });
    assert.equal((await store.events(200)).length, services.length);
  });

  it('logs nothing if a deployment came first', async () => {
    const { check, log } = await scene();
    await check(BUSY, { outcome: { kind: 'changed' } });
    assert.deepEqual(await log(), []);
  });

  it('sends no command without the lease, after another run has written, or during a pause', async () => {
    const { store, check, commands } = await scene();
    await check(BUSY, { mayAct: false });
    await check(BUSY, { meanwhile: () => check(GROWN) });
    await store.setPause({ by: 'ada', reason: 'to look at it', at: 1 });
    await check(BUSY);
    assert.deepEqual(commands, []);
  });

  it('asks for another pass after growth, if machines follow the tasks', async () => {
    const { check, wakes } = await scene();
    const size = { kind: 'size', size: 1, range: { min: 1, max: 3 } };
    await check(BUSY);
    await check(GROWN, { size });
    assert.equal(wakes(), 0);
    await check(readingsOf(times(4, 120)), { size });
    assert.equal(wakes(), 1);
  });

  it('warns once of wrong labels and of too many services, and has no record when the services are gone', async () => {
    const { check, log } = await scene();
    const wrong = readingsOf([1], { reserved: 0 });
    for (const _ of [1, 2]) assert.ok(await check({ ...wrong, list: { ...wrong.list, total: 3 } }));
    assert.deepEqual(
      (await log()).map((line) => line.split(/[.,]/)[0]),
      ['warning web: not scaling it: the service reserves no CPU', "warning services: 2 services can't follow the CPU"],
    );
    assert.equal(await check({ ...wrong, list: { services: [], total: 0 } }), false);
  });
});
