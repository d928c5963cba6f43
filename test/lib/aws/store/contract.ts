import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventRecord } from '../../../../lib/aws/store/events.ts';
import { type Lease, type LeaseAcquisition, SpecConflictError, type Store } from '../../../../lib/aws/store/store.ts';
import type { Clock } from '../../../../lib/base/clock.ts';
import { RECORD_KINDS, recordId } from '../../../../lib/cluster/open-records.ts';
import { assertSameData } from '../../../support/same-data.ts';
import { RECORD_SAMPLES, REMOVED_KINDS, removeSample, writeSamples } from './record-samples.ts';
import { launchRecord, nextSpec } from './records.ts';

/** A clock that tests advance. Sleeping takes no time. */
export interface HandClock extends Clock {
  advance(milliseconds: number): void;
}

export function handClock(start = 1_790_000_000_000): HandClock {
  let elapsed = 0;
  return {
    now: () => start + elapsed,
    monotonic: () => elapsed,
    sleep: async () => undefined,
    advance(milliseconds) {
      elapsed += milliseconds;
    },
  };
}

/** Creates an empty store that uses the clock. */
export type MakeStore = (clock: Clock) => Promise<Store>;

export async function held(acquisition: Promise<LeaseAcquisition>): Promise<{ lease: Lease; wanted: number }> {
  const result = await acquisition;
  if (!result.acquired) throw new Error(`not acquired: held by ${result.owner}`);
  return result;
}

/** Returns a function that adds a test with an empty store. */
export function checker(name: string, makeStore: MakeStore) {
  return (what: string, body: (store: Store, clock: HandClock) => Promise<void>) =>
    test(`${name}: ${what}`, async () => {
      const clock = handClock();
      await body(await makeStore(clock), clock);
    });
}

export type Check = ReturnType<typeof checker>;

/** Tests that every store must pass. */
export function storeContract(check: Check): void {
  check('a new store is empty and its mode is active', async (store) => {
    const { committed, records } = await store.load();
    assert.equal(committed, undefined);
    assert.equal(records.genesis, undefined);
    assert.equal(records.mode, 'active');
    const { launches, suspicions, operations, missingVolumes } = records;
    assertSameData([launches.size, suspicions.size, operations.size, missingVolumes.size], [0, 0, 0, 0]);
    assert.equal(await store.status(), undefined);
    assert.equal(await store.version(1), undefined);
    assertSameData(await store.events(10), []);
  });

  check('a record of each kind is read as it was written, and removed once', async (store) => {
    const { lease } = await held(store.acquire('a'));
    await writeSamples(store, lease);
    const { records } = await store.load();
    for (const kind of RECORD_KINDS) {
      const { record } = RECORD_SAMPLES[kind];
      const id = recordId(kind, record);
      assertSameData(records[kind], id === undefined ? record : new Map([[id, record]]), kind);
    }
    for (const kind of REMOVED_KINDS) {
      await removeSample(store, lease, kind);
      await removeSample(store, lease, kind);
    }
    const left = (await store.load()).records;
    for (const kind of RECORD_KINDS) {
      const isLeft = !REMOVED_KINDS.some((one) => one === kind);
      const empty = recordId(kind, RECORD_SAMPLES[kind].record) === undefined ? undefined : new Map();
      assertSameData(left[kind], isLeft ? records[kind] : empty, kind);
    }
  });

  check('only one of two verdicts about services is stored, together with its events', async (store) => {
    const verdict = (revision: number, id: string) => {
      const services = [
        { name: id, kind: 'tasks', why: '0 of 1 task runs', since: '2026-01-05T12:00:00.000Z' },
      ] as const;
      const notice = { type: 'Service Down', id, services, count: 1, next: 'everswarm services' } as const;
      const event = {
        at: 1,
        kind: 'service',
        name: 'down',
        subject: id,
        reason: '',
        fence: undefined,
        notice,
      } as const;
      return store.putWatch({ revision, services: [] }, [event]);
    };
    const stored = [await verdict(1, 'a'), await verdict(1, 'b'), await verdict(3, 'c'), await verdict(2, 'd')];
    assertSameData(stored, [true, false, false, true]);
    assertSameData((await store.unsent()).map(({ notice }) => notice.services?.[0]?.name).sort(), ['a', 'd']);
  });

  check('a record replaces the one with the same id, and no other', async (store) => {
    const { lease } = await held(store.acquire('a'));
    const addressed = launchRecord('10.42.0.10');
    const batch = launchRecord('workers/us-east-1a', {
      state: 'launched',
      instanceIds: ['i-1', 'i-2'],
      launchedAt: 7,
      confirmedAt: 9,
      lastError: 'InsufficientInstanceCapacity: none',
      request: {
        ...addressed.request,
        placement: { kind: 'subnet', subnetId: 'subnet-1' },
        rootVolume: { deviceName: '/dev/xvda', sizeGiB: 30, type: 'gp3' },
      },
    });
    const rolling = { kind: 'rolling', instanceId: 'i-2', since: 6 } as const;
    await store.put(lease, 'launches', addressed);
    await store.put(lease, 'launches', batch);
    await store.put(lease, 'launches', { ...addressed, generation: 2 });
    await store.put(lease, 'operations', RECORD_SAMPLES.operations.record);
    await store.put(lease, 'operations', { ...rolling, kind: 'handed-over' });
    await store.put(lease, 'operations', rolling);
    await store.put(lease, 'genesis', RECORD_SAMPLES.genesis.record);
    await store.put(lease, 'genesis', { ...RECORD_SAMPLES.genesis.record, clusterId: 'swarm' });
    const { launches, operations, genesis } = (await store.load()).records;
    assertSameData([...launches.values()], [{ ...addressed, generation: 2 }, batch]);
    assertSameData([...operations.values()], [RECORD_SAMPLES.operations.record, rolling]);
    assert.equal(genesis?.clusterId, 'swarm');
  });

  check('each commit adds a version and keeps the older ones', async (store) => {
    const first = await store.commit(0, nextSpec('one'));
    assertSameData(first, { ...nextSpec('one'), version: 1 });
    const second = await store.commit(1, nextSpec('two'));
    assertSameData((await store.load()).committed, second);
    assertSameData(await store.version(1), first);
    assertSameData(await store.version(2), second);
    assert.equal(await store.version(3), undefined);
  });

  check('only one of many commits on the same version succeeds', async (store) => {
    for (const based of [0, 1]) {
      const commits = ['x', 'y', 'z'].map((by) => store.commit(based, nextSpec(by)));
      const results = await Promise.allSettled(commits);
      const refused = results.filter((result) => result.status === 'rejected');
      assert.equal(refused.length, 2);
      for (const { reason } of refused) assert.ok(reason instanceof SpecConflictError, String(reason));
    }
    assert.equal((await store.load()).committed?.version, 2);
    await assert.rejects(store.commit(0, nextSpec()), SpecConflictError);
    await assert.rejects(store.commit(5, nextSpec()), SpecConflictError);
  });

  check('the status is the one written last', async (store) => {
    const { lease } = await held(store.acquire('a'));
    const status = {
      whole: false,
      at: 12,
      fence: lease.fence,
      specVersion: 1,
      held: [{ rule: 'no-quorum', subject: '10.42.0.10', reason: 'one of three', since: 11 }],
      waiting: [{ what: 'boot', subject: 'i-1' }],
      machines: {
        inService: ['i-2'],
        lost: [{ instanceId: 'i-1', group: 'managers', logicalId: '10.42.0.10', reason: 'i-1 is terminated' }],
      },
      strangers: { nodes: [{ id: 'n1', what: 'worker "laptop"', since: 11 }] },
    };
    await store.putStatus(lease, { ...status, whole: true });
    await store.putStatus(lease, status);
    assertSameData(await store.status(), status);
  });

  check('an event for EventBridge is kept until it was sent, and only once', async (store, clock) => {
    const event = (index: number, id: string): EventRecord => ({
      at: clock.now() + index,
      kind: 'machine',
      name: 'lost',
      subject: 'i-1',
      reason: 'gone',
      fence: 1,
      notice: { type: 'Machine Lost', id, group: 'workers', instanceId: 'i-1' },
    });
    const long = 'c'.repeat(2_000);
    const events = [event(0, 'b'), event(1, 'a'), event(2, long)];
    const { notice: _, ...only } = event(3, 'd');
    await store.log([...events, only]);
    await store.log([event(2, long), event(2, long)]);
    assertSameData(await store.unsent(), events);
    await store.removeUnsent(['a', 'b']);
    await store.removeUnsent([]);
    assertSameData(await store.unsent(), events.slice(2));
    assertSameData((await store.events(10)).at(-1), events[0]);
  });

  check('the last deployment or removal of each stack is kept apart from other events', async (store, clock) => {
    const event = (name: string, subject: string, kind: EventRecord['kind'] = 'action'): EventRecord => {
      return { at: clock.now(), kind, name, subject, reason: 'a test', fence: undefined };
    };
    await store.log([event('deploy', 'blog'), event('deploy', 'shop'), event('remove-stack', 'blog')]);
    await store.log([event('deploy', 'shop', 'action-failed'), event('launch', 'shop')]);
    const kept = (await store.stackEvents()).map(({ kind, name, subject }) => `${subject} ${kind} ${name}`);
    assertSameData(kept.sort(), ['blog action remove-stack', 'shop action-failed deploy']);
    assert.equal((await store.events(10)).length, 5);
  });

  check('events are listed newest first, each once', async (store, clock) => {
    const event = (index: number): EventRecord => ({
      at: clock.now() + Math.floor(index / 2),
      kind: index % 2 === 0 ? 'action' : 'held',
      name: 'launch',
      subject: `i-${index}`,
      reason: 'gone',
      fence: index === 3 ? undefined : 1,
    });
    const events = Array.from({ length: 60 }, (_, index) => event(index));
    await store.log(events.slice(0, 59));
    await store.log(events.slice(59));
    await store.log([]);
    const all = await store.events(100);
    assert.equal(all.length, 60);
    assertSameData(all[0], events[59]);
    assertSameData(all.at(-1), events[0]);
    assertSameData(await store.events(3), all.slice(0, 3));
    assertSameData(await store.events(0), []);
    assertSameData(await store.events(100, clock.now() + 28), all.slice(0, 4));
  });
}
