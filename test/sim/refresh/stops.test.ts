import assert from 'node:assert/strict';
import { it } from 'node:test';
import { DAY, MINUTE } from '../../../lib/base/time.ts';
import { publishAll } from '../amis/new-amis.ts';
import { withGroup } from '../changes.ts';
import { OrdinaryCluster, SITE } from './ordinary-cluster.ts';

const ENDLESS = { restart: 'none', work: { lasts: Infinity, exitCode: 0 } } as const;
const withVolume = (volume: string) => ({ replicas: 3, mounts: [{ volume, hasDevice: false }] });

it('work that the refresh has cut does not count against the AMI, and one mail says how to start it', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1, window: 'any' });
  await cluster.deploy('web', SITE);
  await cluster.deploy('import', { ...ENDLESS, labels: { 'everswarm.runs': 'once' } });
  await cluster.publishAmi();
  await cluster.expectPatched(25);
  await cluster.pass(12);
  assert.deepEqual([cluster.unpatched, cluster.pauses.get('web')?.length], [[], 1]);
  const [mail = '', ...more] = cluster.world.outlets.mails;
  assert.match(mail, /import .* before it had finished.*everswarm deploy/s);
  assert.deepEqual(more, []);
});

it('long work postpones a machine by one window, although each window brings a newer AMI', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1, window: 'Sun 04:00-05:00 Europe/Berlin' });
  const { world } = cluster;
  await world.commit((spec) => {
    const { update } = spec.groups['managers'] ?? assert.fail();
    return withGroup(spec, 'managers', { update: { ...update, refresh: '7d' } });
  });
  await cluster.deploy('import', ENDLESS);
  await cluster.publishAmi();
  await cluster.pass(75);
  assert.deepEqual(cluster.listEnds('import'), []);
  // The controller sleeps through the week, which would take minutes to simulate.
  const { invoke } = world.lambda;
  world.lambda.invoke = () => {};
  await world.clock.advance(7 * DAY - 75 * MINUTE);
  world.lambda.invoke = invoke;
  publishAll(world);
  assert.ok(await cluster.pass(70, () => cluster.listEnds('import').length > 0));
});

it('a local volume that holds three machines gets one mail, which is that of the alarm', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  const { outlets } = cluster.world;
  await cluster.deploy('web', withVolume('cache'));
  await cluster.publishAmi();
  await cluster.pass(20);
  assert.deepEqual([cluster.unpatched.length, outlets.metrics.get('HeldRefreshes')], [3, 3]);
  assert.equal(outlets.mails.length, 0);
  const mail = await cluster.team.raiseAlarm('refresh-held');
  assert.deepEqual(mail.match(/volumes keep cache|everswarm.data: disposable/g), [
    'volumes keep cache',
    'everswarm.data: disposable',
  ]);
  for (const { privateIp } of cluster.unpatched) assert.ok(mail.includes(privateIp), mail);
});
