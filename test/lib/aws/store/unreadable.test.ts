import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createVirtualClock } from '../../../../lab/sim/clock.ts';
import { RECORD_KINDS, recordId } from '../../../../lib/cluster/open-records.ts';
import { SWARM_EVENT } from '../../../../lib/cluster/swarm-events.ts';
import { createMemoryStore } from '../../../support/memory-store.ts';
import { MemoryTable } from '../../../support/memory-table/table.ts';
import { RECORD_SAMPLES, unreadableItem, writeSamples } from './record-samples.ts';
import { nextSpec } from './records.ts';

const pk = 'CLUSTER#memory';
const EVENT = { at: 5, kind: 'action', name: 'deploy', subject: 'shop', reason: 'r', fence: 1 } as const;
const STATUS = { whole: true, at: 1, fence: 1, specVersion: 1, held: [], waiting: [] };

async function leasedStore() {
  const table = new MemoryTable();
  const store = createMemoryStore({ clock: createVirtualClock(0), table });
  const acquisition = await store.acquire('a');
  assert.ok(acquisition.acquired);
  return { table, store, lease: acquisition.lease };
}

test('an unreadable record of each kind is listed, and costs no other record', async () => {
  for (const kind of RECORD_KINDS) {
    const { table, store, lease } = await leasedStore();
    await writeSamples(store, lease);
    const { [kind]: _, ...others } = (await store.load()).records;
    table.put({ ...unreadableItem(kind), pk });
    const { [kind]: __, unreadable, ...rest } = (await store.load()).records;
    const { record, item } = RECORD_SAMPLES[kind];
    assert.deepEqual(
      unreadable?.map((one) => [one.kind, one.id, one.key]),
      [[kind, recordId(kind, record), item.sk]],
    );
    assert.deepEqual(rest, others);
  }
});

test('a discarded record can be written again from its first revision', async () => {
  const { table, store, lease } = await leasedStore();
  table.put({ ...unreadableItem('scaling'), revision: 7, pk });
  await store.discard(lease, (await store.load()).records.unreadable?.[0] ?? assert.fail());
  assert.equal(await store.putRevised('scaling', { revision: 1, services: [] }, []), true);
});

test('an unreadable event hides no other one, and holds up no message', async () => {
  const { table, store } = await leasedStore();
  const notice = { type: SWARM_EVENT.clusterWhole, id: 'one' };
  await store.log([{ ...EVENT, notice }]);
  for (const sk of ['EVENT#000000000000009#x', 'UNSENT#0', 'STACK#blog'])
    table.put({ pk: 'EVENTS#memory', sk, at: 'now' });
  const shown = (await store.events(9)).map(({ at, name }) => `${at} ${name}`);
  assert.deepEqual(shown, ['9 unreadable-record', '5 deploy']);
  assert.deepEqual([(await store.unsent()).length, (await store.stackEvents()).length], [1, 1]);
});

test('no write stores what its reader would refuse', async () => {
  const { table, store, lease } = await leasedStore();
  const before = table.items();
  const at = -1;
  const { pause, orders, diskOrders, recovery, rollouts, rotation } = RECORD_SAMPLES;
  const writes = [
    () => store.put(lease, 'rotation', { ...rotation.record, at }),
    () => store.putRevised('scaling', { revision: 1, services: [], unlisted: at }, []),
    () => store.putRollout(lease, { ...rollouts.record, resumedAt: at }),
    () => store.setRolloutPause('workers', { ...pause.record, hash: 'x', at }),
    () => store.setPause({ ...pause.record, at }),
    () => store.setRetry({ by: 'ada', generations: { slot: at } }),
    () => store.setOrder('i-1', { ...orders.record, at }),
    () => store.setDiskOrder('shop_data', { ...diskOrders.record, at }),
    () => store.setRecovery({ ...recovery.record, requestedAt: at }),
    () => store.putStatus(lease, { ...STATUS, at }),
    () => store.log([{ ...EVENT, at }]),
    () => store.commit(0, { ...nextSpec(), committedAt: at }),
  ];
  for (const write of writes) await assert.rejects(write, { code: 'UnwritableItem' }, String(write));
  assert.deepEqual(table.items(), before);
});
