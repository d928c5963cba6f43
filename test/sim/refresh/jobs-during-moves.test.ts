import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import { HOUR, MINUTE, SECOND } from '../../../lib/base/time.ts';
import { withGroup } from '../changes.ts';
import { jobLabels } from '../jobs/calendar.ts';
import { deployJob } from '../jobs/people.ts';
import { viaLeader } from '../stories/story.ts';
import { HOME, OrdinaryCluster } from './ordinary-cluster.ts';

const GRACE = 5 * MINUTE;
/** The controller wakes once a minute, so a run that was held back for a moment can be that much later. */
const MAX_GAP_SECONDS = 150;

const once = (lasts: number) => ({ restart: 'none', work: { lasts, exitCode: 0 } }) as const;

/** Each machine has a task of a worker that uses up its `stop_grace_period`, so the database's machine moves it first. */
async function startWithSlowWorker(machines: number, { workers = 0 } = {}): Promise<OrdinaryCluster> {
  const cluster = await OrdinaryCluster.start({ machines, workers });
  await cluster.deployDatabase();
  await cluster.deploy('worker', { replicas: machines + workers, grace: GRACE });
  return cluster;
}

function findHome({ world }: OrdinaryCluster): Instance {
  return world.truth.live().find(({ privateIp }) => privateIp === HOME) ?? assert.fail();
}

function readAvailability({ world: { truth } }: OrdinaryCluster, { id }: Instance): string | undefined {
  return truth.state()?.nodes.get(truth.engine(id)?.disk.swarm?.nodeId ?? '')?.availability;
}

async function orderReplacement(cluster: OrdinaryCluster, { id, privateIp }: Instance): Promise<void> {
  cluster.world.truth.ordered.add(id);
  await cluster.team.run(`everswarm machine replace ${privateIp} --yes`);
}

async function passUntilMovesBegin(cluster: OrdinaryCluster, machine: Instance): Promise<void> {
  assert.ok(await cluster.pass(20, () => readAvailability(cluster, machine) === 'pause'), 'no service moves');
}

/** Watches until the machine has ended, and for some minutes more. */
async function watchRuns(cluster: OrdinaryCluster, machine: Instance) {
  const { executions } = cluster.world.fleet.world;
  const seen = { runsDuringMoves: 0, runsWithoutDatabase: 0, longestGapWithDatabase: 0 };
  let [runs, gap] = [executions.size, 0];
  const countSecond = () => {
    const hasDatabase = cluster.findMachines('db').length > 0;
    if (executions.size > runs && readAvailability(cluster, machine) === 'pause') seen.runsDuringMoves += 1;
    if (!hasDatabase && [...executions.values()].some(({ exit }) => exit === undefined)) seen.runsWithoutDatabase += 1;
    gap = executions.size > runs ? 0 : gap + Number(hasDatabase);
    runs = executions.size;
    seen.longestGapWithDatabase = Math.max(seen.longestGapWithDatabase, gap);
    return false;
  };
  assert.ok(await cluster.pass(45, () => countSecond() || machine.state !== 'running'), 'the machine stays');
  await cluster.pass(7, countSecond);
  return seen;
}

describe('a cron job keeps running while services move', () => {
  const replacements = {
    'in a refresh': { machines: 3, begin: (cluster) => cluster.publishAmi() },
    "after a person's order": { machines: 3, begin: orderReplacement },
    'off the only manager': { machines: 1, workers: 1, begin: (cluster) => cluster.publishAmi() },
    'off a machine that EC2 will retire': {
      machines: 3,
      async begin({ world }, { id }) {
        const notBefore = world.clock.now() + 24 * 60 * MINUTE;
        world.truth.ordered.add(id);
        world.region.ec2.schedule(id, { id: 'instance-event-1', code: 'instance-retirement', notBefore });
      },
    },
  } satisfies Record<
    string,
    { machines: number; workers?: number; begin(cluster: OrdinaryCluster, home: Instance): Promise<void> }
  >;

  for (const [name, { machines, begin, ...more }] of Object.entries(replacements)) {
    it(`${name}, and no run meets the pause of its database`, async (test) => {
      const cluster = await startWithSlowWorker(machines, more);
      const work = { lasts: 40 * SECOND, exitCode: 0 };
      void deployJob(cluster.world, { name: 'tick', expression: '* * * * *', work });
      await cluster.pass(2);
      const home = findHome(cluster);
      await begin(cluster, home);

      const seen = await watchRuns(cluster, home);
      test.diagnostic(JSON.stringify(seen));
      assert.ok(seen.runsDuringMoves >= 4);
      assert.ok(seen.longestGapWithDatabase <= MAX_GAP_SECONDS);
      assert.equal(seen.runsWithoutDatabase, 0);
      assert.deepEqual(new Set(cluster.listEnds('tick')), new Set(['itself']));
      assert.deepEqual(cluster.world.jobs.news.messages, []);
    });
  }
});

it('jobs that take turns delay neither the moves nor the removal of a surplus worker', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 5 });
  const { world } = cluster;
  for (const [index, expression] of (['*/2 * * * *', '1-59/2 * * * *'] as const).entries())
    void deployJob(world, { name: `tick${index}`, expression, work: { lasts: 80 * SECOND, exitCode: 0 } });
  for (const name of ['a', 'b', 'c', 'd', 'e']) await cluster.deploy(name, { healthyAfter: 3 * MINUTE });
  await world.commit((spec) => withGroup(spec, 'workers', { allocation: { kind: 'size', size: 0 } }));

  assert.ok(await cluster.pass(14, () => world.truth.sizedGroup('workers').length === 0));
  assert.deepEqual([...cluster.pauses.values()].flat(), []);
  assert.deepEqual(new Set(cluster.listEnds('tick')), new Set(['itself']));
  cluster.expectNoTrouble();
});

it('work that starts during the moves gets its 15 minutes, although earlier work has used up its own', async () => {
  const cluster = await startWithSlowWorker(3);
  const home = findHome(cluster);
  await cluster.deploy('import', once(Infinity));
  await orderReplacement(cluster, home);
  await passUntilMovesBegin(cluster, home);
  await cluster.pass(1);
  await cluster.deploy('dump', once(Infinity));
  const isDrained = () => readAvailability(cluster, home) === 'drain' || home.state !== 'running';

  assert.equal(await cluster.pass(18, isDrained), false);
  assert.match((await cluster.team.type('everswarm status')).text, /waiting for dump to finish/);
  assert.ok(await cluster.pass(13, isDrained));
  cluster.expectNoTrouble();
});

it('a job that can run only on the paused machine waits, instead of timing out before its start', async () => {
  const cluster = await startWithSlowWorker(3);
  const { world } = cluster;
  const { nodeLabels } = world.fleet.swarm.services().find(({ name }) => name === 'db') ?? assert.fail();
  const job = { labels: jobLabels('* * * * *', 2 * MINUTE), work: { lasts: 3 * SECOND, exitCode: 0 } };
  void world.fleet.swarm.createService(viaLeader(world), { name: 'backup', replicas: 0, nodeLabels, ...job });
  await cluster.pass(2);
  const home = findHome(cluster);
  await orderReplacement(cluster, home);
  await watchRuns(cluster, home);

  assert.deepEqual(new Set(cluster.listEnds('backup')), new Set(['itself']));
  cluster.expectNoTrouble();
});

it("a job that would outlast the drain's wait starts only after the replacement", async () => {
  const cluster = await startWithSlowWorker(3);
  const { world } = cluster;
  const { executions } = world.fleet.world;
  void deployJob(world, { name: 'dump', expression: '0 * * * *', work: { lasts: 25 * MINUTE, exitCode: 0 } });
  assert.ok(await cluster.pass(90, () => cluster.listEnds('dump').length > 0));
  await cluster.pass(60, () => world.clock.now() % HOUR >= 58 * MINUTE);
  const home = findHome(cluster);
  await orderReplacement(cluster, home);
  await passUntilMovesBegin(cluster, home);

  const seen = await watchRuns(cluster, home);
  assert.deepEqual([seen.runsWithoutDatabase, executions.size], [0, 2]);
  assert.deepEqual(cluster.listEnds('dump'), ['itself']);
  cluster.expectNoTrouble();
});

it('work that has used up its 15 minutes before the moves gets no second wait after them', async () => {
  const cluster = await startWithSlowWorker(3);
  const home = findHome(cluster);
  await cluster.deploy('import', once(Infinity));
  await orderReplacement(cluster, home);
  await passUntilMovesBegin(cluster, home);

  assert.ok(await cluster.pass(14, () => readAvailability(cluster, home) === 'drain' || home.state !== 'running'));
});
