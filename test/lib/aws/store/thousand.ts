import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterStatus } from '../../../../lib/aws/store/status.ts';
import type { LaunchRecord, RolloutRecord } from '../../../../lib/cluster/records.ts';
import { assertSameData } from '../../../support/same-data.ts';
import { handClock, held, type MakeStore } from './contract.ts';
import { launchRecord, nextSpec } from './records.ts';

/** Source: https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/instancedata-add-user-data.html */
const USER_DATA_LIMIT = 16 * 1024;

const idOf = (index: number) => `i-${index.toString(16).padStart(17, '0')}`;
const ids = (from: number, count: number) => Array.from({ length: count }, (_, index) => idOf(from + index));
export const sizeOf = (item: object) => Buffer.byteLength(JSON.stringify(item));

/** The largest launch record: 100 machines with the longest user data that EC2 accepts. */
export function batch(group: string, zone: string, from: number): LaunchRecord {
  const slot = `${group}/${zone}`;
  const { request, ...rest } = launchRecord(slot, {
    group,
    count: 100,
    instanceIds: ids(from, 100),
    state: 'launched',
  });
  return { ...rest, request: { ...request, count: 100, userData: 'x'.repeat(USER_DATA_LIMIT) } };
}

/** Tests with the data of 1,000 machines. */
export function thousandMachines(name: string, makeStore: MakeStore): void {
  test(`${name}: load() reads the records of 1,000 machines in 20 groups from all pages`, async () => {
    const store = await makeStore(handClock());
    const { lease } = await held(store.acquire('a'));
    const groups = Array.from({ length: 20 }, (_, index) => `group-${index}`);
    const records = groups.flatMap((group, index) =>
      ['a', 'b', 'c'].map((zone, place) => batch(group, `us-east-1${zone}`, index * 300 + place * 100)),
    );
    // A page has 1 MB.
    assert.ok(records.reduce((sum, record) => sum + sizeOf(record), 0) > 1024 * 1024);
    const rollouts = groups.map(
      (group): RolloutRecord => ({ group, good: { version: 1, hash: 'a' }, pause: undefined, resumedAt: undefined }),
    );
    const suspicions = ids(0, 200).map((instanceId) => ({ instanceId, symptom: 'silent', since: 1, restartedAt: 2 }));
    for (const record of records) await store.put(lease, 'launches', record);
    for (const record of rollouts) await store.putRollout(lease, record);
    for (const suspicion of suspicions) await store.put(lease, 'suspicions', suspicion);
    await store.commit(0, nextSpec());

    const memory = await store.load();
    assert.equal(memory.committed?.version, 1);
    assertSameData(memory.records.launches, new Map(records.map((record) => [record.slot, record])));
    assertSameData(memory.records.rollouts, new Map(rollouts.map((record) => [record.group, record])));
    assert.equal(memory.records.suspicions.size, suspicions.length);
  });

  test(`${name}: the lists of a status that is too long for one item are cut`, async () => {
    const store = await makeStore(handClock());
    const { lease } = await held(store.acquire('a'));
    const thousand = (reason: string): ClusterStatus => ({
      whole: false,
      at: 1,
      fence: lease.fence,
      specVersion: 1,
      held: ids(0, 1000).map((subject) => ({ rule: 'no-quorum', subject, reason })),
      waiting: ids(0, 1000).map((subject) => ({ what: 'instance to run', subject })),
    });
    const usual = thousand('one of three managers is reachable');
    await store.putStatus(lease, usual);
    assertSameData(await store.status(), usual);
    const long = thousand('ü'.repeat(1000));
    await store.putStatus(lease, long);
    const stored = await store.status();
    assert.ok(stored);
    assert.ok(stored.held.length > 50 && stored.held.length < 1000);
    assertSameData(stored.held, long.held.slice(0, stored.held.length));
    assertSameData(stored.waiting, long.waiting);
  });

  test(`${name}: events() reads many events from all pages, back to the given time`, async () => {
    const clock = handClock();
    const store = await makeStore(clock);
    const reason = 'x'.repeat(4000);
    const events = ids(0, 600).map((subject, index) => {
      return { at: clock.now() + index, kind: 'action' as const, name: 'launch', subject, reason, fence: 1 };
    });
    await store.log(events);
    const newestFirst = events.toReversed();
    assertSameData(await store.events(1000), newestFirst);
    assertSameData(await store.events(500), newestFirst.slice(0, 500));
    assertSameData(await store.events(1000, clock.now() + 100), newestFirst.slice(0, 500));
  });
}
