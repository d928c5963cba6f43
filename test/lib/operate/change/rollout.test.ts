import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slotOfLogicalId } from '../../../../lib/cluster/groups/groups.ts';
import { commitProposal, proposeSpec } from '../../../../lib/operate/change/proposal.ts';
import { pauseRollout, proposeUndo, readRolloutStatus, resumeRollout } from '../../../../lib/operate/change/rollout.ts';
import type { OperateError } from '../../../../lib/operate/errors.ts';
import { reconcileNow } from '../../../../lib/operate/reconcile-now.ts';
import type { GroupSpec } from '../../../../lib/spec/spec.ts';
import { MANAGER_IPS, wholeCluster } from '../../../support/cluster.ts';
import { awsError } from '../../../support/fake-aws.ts';
import { createOperateWorld, type OperateWorld } from '../world.ts';

const QUICK = { ask: false };

/** A cluster at the start of a rollout: the spec has a new instance type for the workers. */
async function rolling(): Promise<OperateWorld> {
  const world = await createOperateWorld();
  await declare(world, { instanceType: 't4g.medium' });
  return world;
}

async function declare({ operator, store }: OperateWorld, change: Partial<GroupSpec>): Promise<void> {
  const { committed } = await store.load();
  const workers = committed?.spec.groups['workers'];
  assert.ok(committed !== undefined && workers !== undefined);
  const spec = { ...committed.spec, groups: { ...committed.spec.groups, workers: { ...workers, ...change } } };
  await commitProposal(operator, await proposeSpec(operator, spec, QUICK));
}

function code(expected: OperateError['code']) {
  return (error: unknown): boolean => {
    assert.equal(error instanceof Error && 'code' in error ? error.code : error, expected);
    return true;
  };
}

test('rollout status counts outdated machines by their tags', async () => {
  const world = await rolling();
  const statuses = await readRolloutStatus(world.operator);
  assert.deepEqual(
    statuses.map(({ group, phase, declared, live, outdated }) => [group, phase, declared, live, outdated]),
    [
      ['managers', 'done', 3, 3, 0],
      ['workers', 'progressing', 2, 2, 2],
    ],
  );
  await assert.rejects(readRolloutStatus(world.operator, ['unknown']), code('UnknownGroup'));
});

test('rollout pause and resume are stored and logged, and wake the controller', async () => {
  const world = await rolling();
  const before = await world.wakes();
  const halted = await pauseRollout(world.operator, 'workers', 'to look at the first one');
  assert.equal(halted.phase, 'paused');
  const pause = (await world.store.load()).records.rollouts.get('workers')?.pause;
  assert.deepEqual([pause?.hash, pause?.by, pause?.reason], [halted.hash, 'ana@laptop', 'to look at the first one']);
  assert.equal(await world.lastEvent(), 'action pause-rollout workers: to look at the first one (by ana@laptop)');
  assert.equal((await readRolloutStatus(world.operator, ['workers']))[0]?.phase, 'paused');

  assert.equal((await resumeRollout(world.operator, 'workers')).phase, 'progressing');
  const record = (await world.store.load()).records.rollouts.get('workers');
  assert.deepEqual([record?.pause, record?.resumedAt], [undefined, world.clock.now()]);
  assert.equal(await world.wakes(), before + 2);
  await assert.rejects(resumeRollout(world.operator, 'workers'), code('NotHalted'));
});

test('a paused rollout does not stop the rollout of a later configuration', async () => {
  const world = await rolling();
  await pauseRollout(world.operator, 'workers', 'no');
  await declare(world, { instanceType: 't4g.large' });
  assert.equal((await readRolloutStatus(world.operator, ['workers']))[0]?.phase, 'progressing');
});

test('rollout pause, resume and undo are refused without a rollout', async () => {
  const world = await createOperateWorld();
  await assert.rejects(pauseRollout(world.operator, 'workers', 'no'), code('NothingToHalt'));
  await assert.rejects(resumeRollout(world.operator, 'workers'), code('NotHalted'));
  await assert.rejects(proposeUndo(world.operator, 'workers', QUICK), code('NothingToUndo'));
});

test('rollout undo returns to the last good configuration and keeps the size', async () => {
  const world = await rolling();
  await declare(world, { allocation: { kind: 'size', size: 5 } });
  const proposal = await proposeUndo(world.operator, 'workers', QUICK);
  assert.equal(proposal.summary, 'workers.instanceType t4g.medium → t4g.small');
  const committed = await commitProposal(world.operator, proposal);
  assert.equal(committed.version, 4);
  const { workers } = committed.spec.groups;
  assert.deepEqual([workers?.instanceType, workers?.allocation], ['t4g.small', { kind: 'size', size: 5 }]);
});

test('rollout undo is refused if the group never finished a rollout', async () => {
  const world = await createOperateWorld();
  world.cluster.records.rollouts.clear();
  const fresh = await createOperateWorld(world.cluster);
  await assert.rejects(proposeUndo(fresh.operator, 'workers', QUICK), code('NoGoodVersion'));
});

test('reconcile wakes the controller, and reports and logs a failed invocation', async () => {
  const world = await createOperateWorld();
  assert.deepEqual(await reconcileNow(world.operator), { invoked: true, retried: [] });
  assert.deepEqual([await world.wakes(), world.calls], [1, ['InvokeCommand']]);
  assert.equal(await world.lastEvent(), 'woken reconcile demo: requested a pass (by ana@laptop)');
  world.failures.set('InvokeCommand', awsError('TooManyRequestsException', 429));
  assert.equal((await reconcileNow(world.operator)).invoked, false);
  assert.match(await world.lastEvent(), /TooManyRequestsException/);
});

test('reconcile repeats failed launches at once', async () => {
  const cluster = wholeCluster();
  const slot = slotOfLogicalId(MANAGER_IPS[0]);
  const record = cluster.records.launches.get(slot) ?? assert.fail();
  cluster.records.launches.set(slot, { ...record, generation: 9, state: 'failed', confirmedAt: undefined });
  const world = await createOperateWorld(cluster);
  assert.deepEqual((await reconcileNow(world.operator)).retried, [slot]);
  const { retry } = (await world.store.load()).records;
  assert.deepEqual(retry, { at: world.clock.now(), by: 'ana@laptop', generations: { [slot]: 9 } });
});
