import assert from 'node:assert/strict';
import { it } from 'node:test';
import { terminate } from '../../../lab/region/ec2/lifecycle.ts';
import { DAY, MINUTE, SECOND } from '../../../lib/base/time.ts';
import { WINDOW_OPENS } from '../amis/new-amis.ts';
import { CHANGES } from '../changes.ts';
import { deployJob } from '../jobs/people.ts';
import { OrdinaryCluster, SITE } from './ordinary-cluster.ts';

const once = (lasts: number) => ({ restart: 'none', work: { lasts, exitCode: 0 } }) as const;

for (const machines of [1, 3]) {
  it(`jobs that keep ${machines} machines busy all the time neither block the refresh nor lose a run`, async () => {
    const cluster = await OrdinaryCluster.start({ machines });
    await cluster.deployDatabase();
    await cluster.deploy('web', SITE);
    const jobs = [
      ['* * * * *', 40],
      ['*/2 * * * *', 80],
      ['1-59/2 * * * *', 80],
    ] as const;
    for (const [index, [expression, seconds]] of jobs.entries()) {
      void deployJob(cluster.world, {
        name: `tick${index}`,
        expression,
        work: { lasts: seconds * SECOND, exitCode: 0 },
      });
    }
    await cluster.publishAmi();
    await cluster.expectPatched(45);
    assert.deepEqual(new Set(cluster.listEnds('tick')), new Set(['itself']));
    cluster.world.jobs.checkDue(cluster.world.clock.now() - 3 * MINUTE);
    await cluster.pass(0);
    cluster.expectNoTrouble();
  });
}

it('work that never ends postpones only its own machine, and by one window', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3, window: 'Sun 03:00-04:00' });
  await cluster.deploy('import', once(Infinity));
  await cluster.publishAmi();
  await cluster.pass(100);
  assert.deepEqual(cluster.unpatched, cluster.findMachines('import'));
  // Simulating a week takes minutes, so the refresh gets a week older, and the window opens again.
  await cluster.world.pin((pin) => ({ ...pin, refresh: undefined, pinnedAt: pin.pinnedAt - 7 * DAY }));
  await cluster.world.commit((spec) => ({ ...spec, volumes: { ...spec.volumes, window: 'Sun 04:30-05:30' } }));
  await cluster.pass(25);
  assert.deepEqual(cluster.listEnds('import'), []);
  await cluster.expectPatched(30);
  assert.match(cluster.world.outlets.mails.shift() ?? '', /everswarm restart import/);
  cluster.expectNoTrouble();
});

it("a person's order waits 15 minutes for work, and says so", async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  await cluster.deploy('import', once(Infinity));
  const [machine] = cluster.findMachines('import');
  cluster.world.truth.ordered.add(machine?.id ?? '');
  assert.match(
    await cluster.team.run(`everswarm machine replace ${machine?.privateIp} --yes`),
    /up to 15 minutes for import/,
  );
  await cluster.pass(2);
  assert.match((await cluster.team.type('everswarm status')).text, /waiting for import to finish/);
  assert.equal(await cluster.pass(12, () => cluster.listEnds('import').length > 0), false);
  assert.ok(await cluster.pass(7, () => cluster.listEnds('import').length > 0));
  cluster.expectNoTrouble();
});

it("a neighbour that is slow to stop does not prolong the database's pause", async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  await cluster.deployDatabase();
  await cluster.deploy('worker', { replicas: 3, grace: 3 * MINUTE });
  await cluster.publishAmi();
  await cluster.expectPatched(60);
  assert.deepEqual(
    cluster.pauses.get('db')?.map((seconds) => seconds < 180),
    [true],
  );
  cluster.expectNoTrouble();
});

it('after a withdrawal, a lost machine gets the new AMI at once, and the others in the window', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 5, startsAt: WINDOW_OPENS - 25 * MINUTE });
  const { world } = cluster;
  await cluster.deploy('web', { ...SITE, replicas: 5 });
  await cluster.pass(2);
  const [lost = assert.fail(), other = assert.fail()] = world.truth.sizedGroup('workers');
  CHANGES['images-withdrawn'](world);
  terminate(world.region.internals.ec2, lost);
  await cluster.pass(25, () => world.clock.now() >= WINDOW_OPENS);
  assert.deepEqual(
    world.truth.sizedGroup('workers').map((one) => world.truth.works(one)),
    [true, true],
  );
  assert.ok(cluster.findMachines('web').includes(other));
  assert.ok(await cluster.pass(15, () => other.state !== 'running'));
  assert.deepEqual(cluster.pauses.get('web'), []);
});
