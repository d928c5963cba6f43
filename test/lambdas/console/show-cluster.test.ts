import assert from 'node:assert/strict';
import { test } from 'node:test';
import { showCluster } from '../../../lambdas/console/show-cluster.ts';
import { carryOutDashboardOrder } from '../../../lambdas/console-orders/carry-out.ts';
import { ObservationError } from '../../../lib/aws/calls/observation-error.ts';
import { formatDashboardCaller } from '../../../lib/operate/dashboard/caller.ts';
import type { ButtonNotice } from '../../../lib/operate/dashboard/console-view.ts';
import type { Viewer } from '../../../lib/operate/dashboard/widget-event.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import { setState } from '../../lib/controller/plan/worlds.ts';
import { createOperateWorld } from '../../lib/operate/world.ts';
import { instanceId } from '../../support/cluster.ts';
import { awsError } from '../../support/fake-aws.ts';
import { createMemoryStore } from '../../support/memory-store.ts';

const viewer: Viewer = { theme: 'dark', utcOffset: 0, timeZone: 'UTC' };
const endpoint = 'arn:aws:lambda:us-east-1:123456789012:function:orders';

function show(operator: Operator, notice?: ButtonNotice): Promise<string> {
  return showCluster({ operator, viewer, endpoint, notice });
}

test('the widget asks the machines, and uses the viewer’s theme', async () => {
  const { operator, asked, calls } = await createOperateWorld();
  const html = await show(operator);
  assert.match(html, /class="es dark"/);
  assert.match(html, /✓ Healthy/);
  assert.equal(asked.length > 0, true);
  assert.deepEqual(calls, [], 'it changes nothing');
});

test('the widget shows the last release, however many events have followed', async () => {
  const { operator, store, clock } = await createOperateWorld();
  const common = { at: clock.now(), subject: 'shop', reason: '1 change' };
  await store.log([{ ...common, at: common.at - 1, kind: 'action', name: 'deploy', release: { number: 8 } }]);
  assert.equal((await show(operator)).match(/>shop 8</g)?.length, 1);
  await store.log(Array.from({ length: 400 }, () => ({ ...common, kind: 'held', name: 'silent' })));
  assert.match(await show(operator), />shop 8</);
});

test('the widget shows EC2’s state if the machines don’t answer in time', async () => {
  const { operator, clock } = await createOperateWorld();
  const silent: Operator = { ...operator, probe: () => new Promise(() => {}) };
  const shown = show(silent);
  await clock.advance(20_000);
  assert.match(await shown, /Only EC2 was read/);
});

test('a late error of the machines does not break the widget', async () => {
  const { operator, clock } = await createOperateWorld();
  const late: Operator = {
    ...operator,
    async probe() {
      await clock.sleep(16_000);
      throw awsError('ThrottlingException');
    },
  };
  const shown = show(late);
  await clock.advance(20_000);
  assert.match(await shown, /Only EC2 was read/);
});

test('the widget explains a cluster without a spec, and throws errors that the viewer can’t fix', async () => {
  const { operator, clock } = await createOperateWorld();
  const empty = createMemoryStore({ clock, cluster: 'demo' });
  const html = await show({ ...operator, store: empty });
  assert.match(html, /its first .*cdk deploy.* has not finished/);
  assert.match(html, /or run it again/);
  const broken: Operator = { ...operator, observe: () => Promise.reject(awsError('AuthFailure')) };
  await assert.rejects(show(broken), { name: 'AuthFailure' });
});

test('Reconcile now wakes the controller, and says where the result appears if the controller is slow', async () => {
  const { operator, lastEvent, wakes, calls, clock } = await createOperateWorld();
  const notice = carryOutDashboardOrder({ ...operator, by: 'console, request 4711' }, { order: 'reconcile' });
  await clock.advance(20_000);
  assert.match((await notice).text, /is checking the cluster now\. Refresh the page to see the result/);
  assert.equal(await lastEvent(), 'woken reconcile demo: requested a pass (by console, request 4711)');
  assert.equal(await wakes(), 1);
  assert.deepEqual(calls, ['InvokeCommand']);
});

test('Reconcile now shows when the controller ran and what it found, also after a refresh', async () => {
  const { operator, store, clock } = await createOperateWorld();
  const answer = (reason: string) =>
    store.log([{ at: clock.now(), kind: 'woken', name: 'checked', subject: 'demo', reason }]);
  await answer('found work yesterday');
  await clock.advance(1000);
  const notice = carryOutDashboardOrder(operator, { order: 'reconcile' });
  await clock.advance(2000);
  await answer('found nothing to repair');
  await clock.advance(2000);
  assert.match(
    await show(operator, await notice),
    /<b>03:04:08<\/b> The controller checked the cluster, and found nothing/,
  );
  const refreshed = await show(operator);
  assert.match(refreshed, /03:04:08.*\n.*checked on request.*found nothing to repair/);
  assert.doesNotMatch(refreshed, /yesterday/);
});

test('while the controller is paused, the buttons and their answers say that nothing will happen', async () => {
  const { operator } = await createOperateWorld();
  await carryOutDashboardOrder(operator, { order: 'pause', reason: 'the audit' });
  const page = await show(operator);
  assert.match(page, /is paused, so it will repair nothing/);
  assert.match(page, /confirmation="Replace [^"]*is paused, so nothing will happen/);
  assert.match(page, /Press Resume/);
  for (const order of [{ order: 'reconcile' }, { order: 'replace', instanceId: instanceId(102) }] as const) {
    const notice = await carryOutDashboardOrder(operator, order);
    assert.equal(notice.tone, 'unsure');
    assert.match(await show(operator, notice), /It does nothing until <code>everswarm cluster resume<\/code>/);
  }
});

test('the buttons of an outdated page neither change the reason of a pause nor terminate stopped machines', async () => {
  const { operator, store, cluster } = await createOperateWorld();
  await carryOutDashboardOrder(operator, { order: 'pause', reason: 'night' });
  await carryOutDashboardOrder(operator, { order: 'pause', reason: 'no reason given' });
  for (const manager of [1, 2, 3]) setState(cluster, instanceId(manager), 'stopped');
  const notice = await carryOutDashboardOrder(operator, { order: 'resume' });
  assert.equal((await store.load()).records.pause?.reason, 'night');
  const page = await show(operator, notice);
  assert.match(page, /Refused: .*would terminate these stopped machines.*<code>aws ec2 start-instances/);
  assert.match(page, /All managers of the cluster are stopped.*EC2 still runs 2 other machines/);
});

test('the page leaves out the IDs of requests, which the event log keeps', async () => {
  const { operator, lastEvent } = await createOperateWorld();
  const request = '6f1c2a9e-0b7d-4c55-9a41-3e8d2f7b1c60';
  await carryOutDashboardOrder(
    { ...operator, by: formatDashboardCaller(request) },
    { order: 'pause', reason: 'night' },
  );
  assert.ok((await lastEvent()).includes(request));
  assert.ok(!(await show(operator)).includes(request));
});

test('the widget has a Resume button after Pause, and a Pause button after Resume', async () => {
  const { operator } = await createOperateWorld();
  await carryOutDashboardOrder(operator, { order: 'pause', reason: 'the audit' });
  const paused = await show(operator);
  assert.match(paused, /paused by ana@laptop.*the audit/);
  assert.match(paused, />Resume</);
  assert.doesNotMatch(paused, />Pause repairs</);
  await carryOutDashboardOrder(operator, { order: 'resume' });
  assert.match(await show(operator), />Pause repairs</);
});

test('Replace orders the replacement of the shown instance, and is refused if that is gone', async () => {
  const { operator, store } = await createOperateWorld();
  const notice = await carryOutDashboardOrder(operator, { order: 'replace', instanceId: instanceId(102) });
  assert.equal(notice.tone, 'good');
  const order = (await store.load()).records.orders?.get(instanceId(102));
  assert.deepEqual([order?.what, order?.by, order?.isUnreviewed], ['replace', 'ana@laptop', true]);
  const late = await carryOutDashboardOrder(operator, { order: 'replace', instanceId: instanceId(999) });
  assert.equal(late.tone, 'bad');
  assert.match(late.text, /^Refused: /);
});

test('the widget says why it refuses an order', async () => {
  const { operator } = await createOperateWorld();
  const notice = await carryOutDashboardOrder(operator, { order: 'resume' });
  assert.deepEqual(notice.tone, 'bad');
  assert.match(notice.text, /^Refused: the controller of .*demo.* is not paused/);
});

test('the widget shows what the controller reported if EC2 can’t be read', async () => {
  const { operator, store, clock } = await createOperateWorld();
  const { lease } = await store.acquire('a').then((got) => (got.acquired ? got : assert.fail()));
  const held = [{ rule: 'backoff', subject: '10.42.0.10', reason: 'no <capacity>' }];
  const at = clock.now() - 60_000;
  await store.putStatus(lease, { whole: false, at, fence: lease.fence, specVersion: 1, held, waiting: [] });
  const cause = awsError('RequestLimitExceeded', 503);
  const refused = new ObservationError('DescribeInstances', 'RequestLimitExceeded', 'no', cause);
  const html = await show({ ...operator, observe: () => Promise.reject(refused) });
  assert.match(html, /The cluster can&#x27;t be read: RequestLimitExceeded/);
  assert.match(html, /reported 60 s ago that the cluster was changing or degraded/);
  assert.match(html, /10\.42\.0\.10 no &lt;capacity&gt;/);
});

test('the result of a button is shown even if the cluster can’t be read afterwards', async () => {
  const { operator, clock } = await createOperateWorld();
  const notice = await carryOutDashboardOrder(operator, { order: 'pause', reason: 'the audit' });
  const throttled: Operator = { ...operator, observe: () => Promise.reject(awsError('RequestLimitExceeded')) };
  const html = await show(throttled, notice);
  assert.match(html, /Paused the controller/);
  assert.match(html, /RequestLimitExceeded/);
  const empty: Operator = { ...operator, store: createMemoryStore({ clock, cluster: 'demo' }) };
  assert.match(await show(empty, notice), /Paused the controller.*its first .*cdk deploy.* has not finished/s);
});

test('a button that fails half-way says that its order may be in force', async () => {
  const { operator, store } = await createOperateWorld();
  const log = () => Promise.reject(awsError('ThrottlingException'));
  const notice = await carryOutDashboardOrder(
    { ...operator, store: { ...store, log } },
    { order: 'pause', reason: 'the audit' },
  );
  assert.equal(notice.tone, 'bad');
  assert.match(notice.text, /ThrottlingException.*may be in force/);
});
