import assert from 'node:assert/strict';
import { LeaseLostError, type Store } from '../../../../lib/aws/store/store.ts';
import type { MachineOrder, Recovery, RolloutPause, RolloutRecord } from '../../../../lib/cluster/records.ts';
import { assertSameData } from '../../../support/same-data.ts';
import { type Check, held } from './contract.ts';

const HALT: RolloutPause = { hash: 'abc123', by: 'ada', reason: 'too slow', at: 5 };
const GOOD = { version: 3, hash: 'abc123' };
const RECORD: RolloutRecord = { group: 'workers', good: GOOD, pause: undefined, resumedAt: undefined };
const RECOVERY: Recovery = { survivor: '10.42.1.10', clusterId: 'swarm', by: 'ada', requestedAt: 9 };

const ORDER: MachineOrder = { instanceId: 'i-1', what: 'replace', by: 'ada', reason: 'noise', at: 9 };

const rolloutOf = async (store: Store) => (await store.load()).records.rollouts.get('workers');

/** Tests of operators' decisions that every store must pass. */
export function decisionContract(check: Check): void {
  check('a new store has no rollout and no recovery', async (store) => {
    const { records } = await store.load();
    assert.equal(records.rollouts.size, 0);
    assert.equal(records.recovery, undefined);
  });

  check('rollouts are read as they were written, by group', async (store) => {
    const { lease } = await held(store.acquire('a'));
    const managers: RolloutRecord = { group: 'managers', good: undefined, pause: HALT, resumedAt: 7 };
    await store.putRollout(lease, RECORD);
    await store.putRollout(lease, managers);
    assertSameData(
      (await store.load()).records.rollouts,
      new Map([
        ['workers', RECORD],
        ['managers', managers],
      ]),
    );
    await store.putRollout(lease, { ...managers, pause: undefined, resumedAt: undefined });
    assertSameData((await store.load()).records.rollouts.get('managers'), {
      group: 'managers',
      good: undefined,
      pause: undefined,
      resumedAt: undefined,
    });
  });

  check(
    'an operator pauses and resumes a rollout without the lease, and the last good version stays',
    async (store, clock) => {
      await store.setRolloutPause('workers', HALT);
      assertSameData(await rolloutOf(store), { ...RECORD, good: undefined, pause: HALT });
      const { lease } = await held(store.acquire('a'));
      await store.putRollout(lease, RECORD);
      assertSameData(await rolloutOf(store), RECORD);
      await store.setRolloutPause('workers', HALT);
      assertSameData(await rolloutOf(store), { ...RECORD, pause: HALT });
      const resumed = clock.now();
      await store.setRolloutPause('workers', undefined);
      assertSameData(await rolloutOf(store), { ...RECORD, resumedAt: resumed });
      clock.advance(1000);
      await store.setRolloutPause('workers', { ...HALT, at: 6 });
      assertSameData(await rolloutOf(store), { ...RECORD, pause: { ...HALT, at: 6 }, resumedAt: resumed });
    },
  );

  check('the controller does not undo a decision that it has not seen', async (store, clock) => {
    const { lease } = await held(store.acquire('a'));
    const byController: RolloutRecord = { ...RECORD, good: undefined, pause: { ...HALT, by: 'controller' } };
    await store.putRollout(lease, byController);
    await store.load();
    await store.setRolloutPause('workers', undefined);
    await store.putRollout(lease, byController);
    assertSameData(await rolloutOf(store), { ...byController, pause: undefined, resumedAt: clock.now() });

    await store.setRolloutPause('workers', HALT);
    await store.putRollout(lease, RECORD);
    assertSameData(await rolloutOf(store), { ...RECORD, pause: HALT, resumedAt: clock.now() });

    // The controller has seen the decision by now, so it can overwrite it.
    await store.putRollout(lease, RECORD);
    assertSameData(await rolloutOf(store), RECORD);
  });

  check('the newer of two decisions on a rollout wins', async (store) => {
    await store.setRolloutPause('workers', undefined);
    await store.setRolloutPause('workers', HALT);
    assertSameData((await rolloutOf(store))?.pause, HALT);
    await store.setRolloutPause('workers', { ...HALT, by: 'bob', at: 1 });
    assertSameData((await rolloutOf(store))?.pause, { ...HALT, by: 'bob', at: 1 });
  });

  check(
    'an operator pauses and resumes the controller without the lease, and the newer decision wins',
    async (store) => {
      const pauseOf = async () => (await store.load()).records.pause;
      assert.equal(await pauseOf(), undefined);
      await store.setPause(undefined);
      assert.equal(await pauseOf(), undefined);
      const { lease } = await held(store.acquire('a'));
      await store.setPause({ by: 'ada', reason: 'to look at it', at: 5 });
      assertSameData(await pauseOf(), { by: 'ada', reason: 'to look at it', at: 5 });
      await store.setPause({ by: 'bob', reason: 'longer', at: 6 });
      assertSameData(await pauseOf(), { by: 'bob', reason: 'longer', at: 6 });
      // The removal of a cluster neither starts nor ends a pause.
      await store.put(lease, 'mode', 'removing');
      assertSameData([(await store.load()).records.mode, (await pauseOf())?.by], ['removing', 'bob']);
      await store.setPause(undefined);
      assertSameData([(await store.load()).records.mode, await pauseOf()], ['removing', undefined]);
    },
  );

  check('an operator asks for another attempt at failed launches without the lease', async (store) => {
    const retryOf = async () => (await store.load()).records.retry;
    assert.equal(await retryOf(), undefined);
    await store.setRetry({ by: 'ada', generations: { 'workers/us-east-1a': 9 } });
    await store.setRetry({ by: 'bob', generations: { '10.42.0.10': 8 } });
    assertSameData(await retryOf(), { by: 'bob', generations: { '10.42.0.10': 8 } });
  });

  check('an operator orders, changes and withdraws the order for a machine without the lease', async (store) => {
    const ordersOf = async () => [...((await store.load()).records.orders ?? [])];
    assertSameData(await ordersOf(), []);
    await store.setOrder('i-1', undefined);
    assertSameData(await ordersOf(), []);
    await store.setOrder('i-1', ORDER);
    await store.setOrder('i-2', { ...ORDER, instanceId: 'i-2' });
    await store.setOrder('i-1', { ...ORDER, what: 'drain', by: 'bob' });
    assertSameData(await ordersOf(), [
      ['i-1', { ...ORDER, what: 'drain', by: 'bob' }],
      ['i-2', { ...ORDER, instanceId: 'i-2' }],
    ]);
    await store.setOrder('i-1', undefined);
    assertSameData((await ordersOf()).length, 1);
    await store.setOrder('i-1', ORDER);
    assertSameData(new Map(await ordersOf()).get('i-1'), ORDER);
  });

  check('only the holder of the lease can remove an order', async (store, clock) => {
    const { lease } = await held(store.acquire('a'));
    await store.setOrder('i-1', ORDER);
    await store.remove(lease, 'orders', 'i-1');
    await store.remove(lease, 'orders', 'i-1');
    assert.equal((await store.load()).records.orders?.size, 0);
    await store.setOrder('i-1', ORDER);
    clock.advance(40_000);
    await held(store.acquire('b'));
    await assert.rejects(store.remove(lease, 'orders', 'i-1'), LeaseLostError);
    assert.equal((await store.load()).records.orders?.size, 1);
  });

  check('an operator requests, changes and withdraws a recovery until it has begun', async (store, clock) => {
    const recoveryOf = async () => (await store.load()).records.recovery;
    const other: Recovery = { ...RECOVERY, survivor: '10.42.2.10', by: 'bob', requestedAt: 10 };
    assert.equal(await store.setRecovery(undefined), undefined);
    assertSameData(await store.setRecovery(RECOVERY), RECOVERY);
    assert.equal(await store.setRecovery(undefined), undefined);
    assert.equal(await recoveryOf(), undefined);
    await store.setRecovery(RECOVERY);
    assertSameData(await store.setRecovery(other), other);
    const { lease } = await held(store.acquire('a'));
    assert.equal(await store.beginRecovery(lease, RECOVERY), false, 'another one is in force');
    assertSameData(await recoveryOf(), other);
    assert.equal(await store.beginRecovery(lease, other), true);
    const begun = { ...other, begunAt: clock.now() };
    assertSameData([await store.setRecovery(RECOVERY), await store.setRecovery(undefined)], [begun, begun]);
    assertSameData(await recoveryOf(), begun);
    await store.remove(lease, 'recovery', undefined);
    await store.remove(lease, 'recovery', undefined);
    assert.equal(await recoveryOf(), undefined);
    assert.equal(await store.beginRecovery(lease, other), false, 'it is over');
    assertSameData(await store.setRecovery(RECOVERY), RECOVERY);
  });

  check('a holder whose lease was taken over can neither write a rollout nor end a recovery', async (store, clock) => {
    const { lease } = await held(store.acquire('a'));
    clock.advance(40_000);
    await held(store.acquire('b'));
    await store.setRecovery(RECOVERY);
    await store.setRolloutPause('workers', HALT);
    // The store writes a rollout in two ways: after the controller has seen the decision, and before.
    await assert.rejects(store.putRollout(lease, RECORD), LeaseLostError);
    await store.load();
    await assert.rejects(store.putRollout(lease, RECORD), LeaseLostError);
    await assert.rejects(store.beginRecovery(lease, RECOVERY), LeaseLostError);
    await assert.rejects(store.remove(lease, 'recovery', undefined), LeaseLostError);
    assertSameData(await rolloutOf(store), { ...RECORD, good: undefined, pause: HALT });
    assertSameData((await store.load()).records.recovery, RECOVERY);
  });
}
