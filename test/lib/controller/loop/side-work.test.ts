import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OnFailure } from '../../../../lib/controller/loop/side-work.ts';
import type { Action } from '../../../../lib/controller/plan/action.ts';
import { failed } from '../../../../lib/controller/plan/action-outcome.ts';
import { instanceId, NOW, terminate } from '../../../support/cluster.ts';
import { DONE, stage } from '../stage.ts';

const reason = 'a test';
const IDLE = { actions: [], held: [], waiting: [], ask: [], askCanWait: false };
const ending = (index: number): Action => ({ kind: 'terminate', instanceIds: [instanceId(index)], reason });

describe('a pass', () => {
  it('logs an action that it drops because its answers are too old', async () => {
    const { start, settle, store, deps, clock, performed } = await stage({
      plan: ({ observation }) => ({ ...IDLE, ask: [instanceId(1)], actions: observation.probes ? [ending(1)] : [] }),
    });
    deps.probe = () => clock.sleep(21_000).then(() => new Map());
    await settle(start(40_000));
    assert.deepEqual(performed, []);
    assert.match(
      (await store.events(9)).find(({ name }) => name === 'terminate')?.reason ?? '',
      /^dropped, because the answers/,
    );
  });

  it('repairs other machines while the work on one is not recorded', async () => {
    const operation = { kind: 'rolling', instanceId: instanceId(1), since: NOW } as const;
    const done: Action[] = [];
    const { start, settle } = await stage({
      plan: () => ({ ...IDLE, actions: [{ kind: 'beginOperation', operation, reason }, ending(1), ending(2)] }),
      async perform(action) {
        if (action.kind === 'beginOperation') return failed('AccessDenied', 'no', 'backoff');
        done.push(action);
        return DONE;
      },
    });
    await settle(start(20_000));
    assert.deepEqual(done, [ending(2)]);
  });
});

describe('side work', () => {
  it('is in the status while it fails, although it ends after the lease', async () => {
    let isBroken = true;
    let onFailure: OnFailure | undefined;
    const { start, settle, store } = await stage({
      watch: {
        start(_, __, given) {
          onFailure = given;
        },
        needsLease: false,
        settled: async () => {},
        finish: async () => (isBroken ? onFailure?.('running jobs', new Error('no list')) : undefined),
      },
    });
    const failing = async () => {
      assert.equal((await settle(start())).outcome, 'whole');
      return (await store.status())?.held.map(({ subject, since }) => [subject, since]);
    };
    assert.deepEqual([await failing(), await failing()], [[['running jobs', NOW]], [['running jobs', NOW]]]);
    isBroken = false;
    assert.deepEqual(await failing(), []);
  });

  it('loses no message while the event log fails for a whole invocation', async () => {
    const { start, settle, store, cluster, performed } = await stage();
    await settle(start());
    const { log } = store;
    store.log = () => Promise.reject(new Error('no log'));
    terminate(cluster, instanceId(1));
    await assert.rejects(settle(start(25_000)), /no log/);
    assert.equal(performed[0]?.kind, 'launch');
    store.log = log;
    await settle(start(25_000));
    assert.deepEqual(
      (await store.unsent()).map(({ notice }) => notice.id),
      [`machine-lost/${instanceId(1)}`],
    );
    assert.equal((await store.status())?.unlogged, undefined);
  });
});
