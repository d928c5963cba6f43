import assert from 'node:assert/strict';
import { it } from 'node:test';
import { WINDOW_OPENS } from '../amis/new-amis.ts';
import { CHANGES, withGroup } from '../changes.ts';
import { viaLeader } from '../stories/story.ts';
import { OrdinaryCluster, SITE } from './ordinary-cluster.ts';

const UPLOADS = { mounts: [{ volume: 'uploads', hasDevice: false }] };
const readMails = ({ world }: OrdinaryCluster) => world.outlets.mailed.join('\n');

it('an expired token holds only one machine, and keeps only its own alarm on', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 5 });
  await cluster.deploy('tool');
  cluster.world.fleet.world.startFaults.refusedImages.add('tool');
  await cluster.publishAmi();
  await cluster.expectPatched(45, { except: 1 });
  await cluster.pass(10);
  assert.deepEqual(cluster.pauses.get('tool'), []);
  assert.equal(cluster.world.outlets.metrics.get('HeldRefreshes'), 1);
  assert.ok(cluster.secondsNotWhole < 450);
  assert.equal(cluster.world.outlets.mails.length, 1);
  assert.match(await cluster.team.raiseAlarm('refresh-held'), /registry of tool refuses/);
  assert.match((await cluster.team.type('everswarm status')).text, /no\s+security\s+updates/);
});

it('held workers get no idle successor, the managers get the AMI, and `machine refresh` accepts the loss', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 4 });
  await cluster.world.commit((spec) => withGroup(spec, 'managers', { workloads: false }));
  await cluster.pass(1);
  await cluster.deploy('web', UPLOADS);
  await cluster.publishAmi();
  await cluster.expectPatched(40, { except: 1 });
  assert.equal(cluster.world.truth.live().length, 4);
  assert.match(await cluster.team.run('everswarm machine refresh workers --yes --no-wait'), /uploads/);
  await cluster.expectPatched(15);
});

it('a change through cdk deploy loses no local data, and names the command that does', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 4 });
  const { world, team } = cluster;
  await cluster.deploy('web', { ...UPLOADS, replicas: 4 });
  await cluster.pass(2);
  const [worker = assert.fail()] = world.truth.sizedGroup('workers');
  await world.commit((spec) => withGroup(spec, 'workers', { instanceType: 't4g.medium' }));
  assert.equal(await cluster.pass(8, () => worker.state !== 'running'), false);
  const [, command] =
    /to accept that instead, run "([^"]+)"/.exec(readMails(cluster)) ?? assert.fail(readMails(cluster));
  world.truth.ordered.add(worker.id);
  assert.match(await team.run(`${command} --yes`), /uploads/);
  assert.ok(await cluster.pass(8, () => worker.state !== 'running'));
});

it('the only machine gets its AMI although it has local data, which survives', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1 });
  await cluster.deploy('web', { ...SITE, ...UPLOADS, replicas: 2 });
  await cluster.publishAmi();
  await cluster.expectPatched(20);
  cluster.expectNoTrouble();
});

it("a waiting replica does not get the database's memory", async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1 });
  await cluster.deployDatabase({ memoryMiB: 768 });
  await cluster.deploy('web', { ...SITE, memoryMiB: 512, replicas: 3 });
  await cluster.publishAmi();
  await cluster.pass(15);
  assert.deepEqual(cluster.pauses.get('db'), []);
  assert.match(readMails(cluster), /could take the room of db/);
  void cluster.world.fleet.swarm.scaleService(viaLeader(cluster.world), 'web', 2);
  await cluster.expectPatched(5);
});

it('a service whose new tasks fail on all other machines keeps its working task', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  await cluster.deploy('web', SITE);
  const [machine] = cluster.findMachines('web');
  cluster.world.fleet.world.startFaults.services.set('web', (id) => id !== machine?.id);
  await cluster.world.commit((spec) => withGroup(spec, 'managers', { instanceType: 't4g.medium' }));
  await cluster.pass(35);
  assert.deepEqual(cluster.pauses.get('web'), []);
});

it("if the only machine's AMI is withdrawn, the hold names a command that updates it anyway", async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1, startsAt: WINDOW_OPENS });
  await cluster.pass(2);
  CHANGES['images-withdrawn'](cluster.world);
  await cluster.publishAmi();
  await cluster.pass(5);
  const [, command] = /without a way back, run "([^"]+)"/.exec(readMails(cluster)) ?? assert.fail(readMails(cluster));
  await cluster.team.run(`${command} --yes`);
  await cluster.expectPatched(3);
});
