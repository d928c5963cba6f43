import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createVirtualClock } from '../../../../../lab/sim/clock.ts';
import type { EventRecord } from '../../../../../lib/aws/store/events.ts';
import { SWARM_EVENT, type SwarmEvent } from '../../../../../lib/cluster/swarm-events.ts';
import { EventSender } from '../../../../../lib/controller/loop/events/event-sender.ts';
import { instanceId, MINUTE, NOW, terminate } from '../../../../support/cluster.ts';
import { createMemoryStore } from '../../../../support/memory-store.ts';
import { stage } from '../../stage.ts';

const lost = (index: number): EventRecord => ({
  at: NOW + index,
  kind: 'machine',
  name: 'lost',
  subject: `i-${index}`,
  reason: 'i-1 is "terminated"',
  fence: 1,
  notice: { type: SWARM_EVENT.machineLost, id: `machine-lost/i-${index}`, group: 'workers', instanceId: `i-${index}` },
});

/** A sender whose requests `answer` decides on. Each request is recorded. */
function senderOf(
  store: ReturnType<typeof createMemoryStore>,
  answer: (events: readonly SwarmEvent[]) => Promise<ReadonlyMap<number, Error>> = async () => new Map(),
) {
  const requests: (readonly SwarmEvent[])[] = [];
  const errors: unknown[] = [];
  const put = async (events: readonly SwarmEvent[]) => {
    requests.push(events);
    return await answer(events);
  };
  const sender = new EventSender({ store, cluster: 'demo', put, onError: (error) => errors.push(error) });
  const send = async (): Promise<void> => {
    sender.start();
    await sender.settled();
  };
  return { sender, send, requests, errors, sent: () => requests.flat().map(({ detail }) => detail.id) };
}

const newStore = () => createMemoryStore({ clock: createVirtualClock(NOW) });

describe('the sender of events', () => {
  it("leaves no mention and no link in a worker's words", async () => {
    const store = newStore();
    const { send, requests } = senderOf(store);
    await store.log([{ ...lost(1), reason: 'i-1: <!channel> @all [sign in](https://example.com)' }]);
    await send();
    assert.equal(
      requests[0]?.[0]?.detail.text,
      'Machine Lost: i-1 in demo: i-1: ‹!channel› ＠all [sign in] (https: //example.com)',
    );
  });

  it('sends each logged event once, oldest first, at most ten in a request', async () => {
    const store = newStore();
    const { send, requests, sent } = senderOf(store);
    await store.log([...Array(12).keys()].map(lost));
    await send();
    await send();
    assert.deepEqual(
      requests.map(({ length }) => length),
      [10, 2],
    );
    assert.deepEqual(
      sent(),
      [...Array(12).keys()].map((index) => `demo/machine-lost/i-${index}`),
    );
    assert.deepEqual(requests[0]?.[1], {
      type: 'Machine Lost',
      detail: {
        version: 1,
        id: 'demo/machine-lost/i-1',
        cluster: 'demo',
        subject: 'i-1',
        group: 'workers',
        instanceId: 'i-1',
        text: 'Machine Lost: i-1 in demo: i-1 is "terminated"',
        time: new Date(NOW + 1).toISOString(),
      },
    });
  });

  it('keeps what EventBridge refused, and sends the rest', async () => {
    const store = newStore();
    const throttled = new Error('throttled');
    let refused = new Map([[1, throttled]]);
    const { send, errors, sent } = senderOf(store, async () => refused);
    await store.log([0, 1, 2].map(lost));
    await send();
    assert.deepEqual(errors, [throttled]);
    refused = new Map();
    await send();
    assert.deepEqual(sent().slice(3), ['demo/machine-lost/i-1']);
  });

  it('keeps everything if the request fails, and continues afterwards', async () => {
    const store = newStore();
    let fails = true;
    const { send, errors, sent } = senderOf(store, async () => {
      if (fails) throw new Error('no route');
      return new Map();
    });
    await store.log([lost(0)]);
    await send();
    assert.equal(errors.length, 1);
    fails = false;
    await send();
    assert.deepEqual(sent(), ['demo/machine-lost/i-0', 'demo/machine-lost/i-0']);
    assert.deepEqual(await store.unsent(), []);
  });

  it('cuts a long text', async () => {
    const store = newStore();
    const { send, requests } = senderOf(store);
    await store.log([{ ...lost(0), reason: 'x'.repeat(300_000) }]);
    await send();
    assert.equal(requests[0]?.[0]?.detail.text.length, 1_000);
  });
});

describe('a convergence that sends events', () => {
  it('repairs and releases the lease while EventBridge hangs, and ends 5 s later', async () => {
    const { start, settle, store, cluster, clock, deps, performed } = await stage();
    await settle(start());
    const { sender } = senderOf(store, () => new Promise(() => {}));
    Object.assign(deps, { sender });
    terminate(cluster, instanceId(101));
    let releasedAt: number | undefined;
    const { release } = store;
    Object.assign(store, {
      release: async (...given: Parameters<typeof release>) => {
        releasedAt = clock.monotonic();
        return await release.apply(store, given);
      },
    });
    await settle(start(25_000));
    assert.ok(performed.some(({ kind }) => kind === 'launch'));
    assert.equal(clock.monotonic() - (releasedAt ?? 0), 5_000);
    assert.deepEqual(
      (await store.unsent()).map(({ notice }) => notice.id),
      [`machine-lost/${instanceId(101)}`],
    );
  });

  it('finds the same events with the same ids after a crash', async () => {
    const { start, settle, store, cluster, clock } = await stage();
    await settle(start());
    terminate(cluster, instanceId(1));
    const { putStatus } = store;
    Object.assign(store, { putStatus: () => Promise.reject(new Error('killed')) });
    await assert.rejects(settle(start(25_000)), /killed/);
    Object.assign(store, { putStatus });
    await clock.advance(MINUTE);
    await settle(start(25_000));
    const events = (await store.events(100)).flatMap(({ notice }) => notice?.id ?? []);
    assert.ok(events.length > 1);
    assert.deepEqual([...new Set(events)], [`machine-lost/${instanceId(1)}`]);
    assert.equal((await store.unsent()).length, 1);
  });
});
