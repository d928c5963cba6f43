import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MINUTE, SECOND } from '../../../lib/base/time.ts';
import { deployJob } from '../jobs/people.ts';
import { viaLeader } from '../stories/story.ts';
import { HOME, OrdinaryCluster } from './ordinary-cluster.ts';

function findLeader({ world }: OrdinaryCluster) {
  return world.truth.instance(viaLeader(world)) ?? assert.fail('the Swarm has no leader');
}

async function replace({ team, world: { truth } }: OrdinaryCluster, address: string): Promise<void> {
  truth.ordered.add(truth.live().find(({ privateIp }) => privateIp === address)?.id ?? assert.fail());
  await team.run(`everswarm machine replace ${address} --yes`);
}

/** Three machines, with a database that needs 90 s to start, and whose machine doesn't lead. */
async function startWithSlowDatabase(): Promise<OrdinaryCluster> {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  if (findLeader(cluster).privateIp === HOME) {
    await replace(cluster, HOME);
    await cluster.pass(6);
  }
  await cluster.deployDatabase({ healthyAfter: 90 * SECOND });
  return cluster;
}

/** Lets time pass, and fails as soon as an election has left a task unregistered. */
function passWithoutLoss(cluster: OrdinaryCluster, minutes: number, isDone = () => false): Promise<boolean> {
  return cluster.pass(minutes, () => {
    const unregistered = cluster.world.fleet.swarm.tasks().filter(({ isUnregistered }) => isUnregistered);
    assert.deepEqual(unregistered, []);
    return isDone();
  });
}

it("a slow service starts once if a person replaces its disk's machine and then the leader", async () => {
  const cluster = await startWithSlowDatabase();
  const { team, world } = cluster;
  const leader = findLeader(cluster);
  await replace(cluster, HOME);
  await replace(cluster, leader.privateIp);
  assert.ok(await cluster.pass(10, () => world.fleet.swarm.tasks().some(({ state }) => state === 'starting')));
  await passWithoutLoss(cluster, 1);
  assert.match((await team.type('everswarm status')).text, /waiting for db to start, because electing a new leader/i);

  assert.ok(await passWithoutLoss(cluster, 5, () => leader.state !== 'running'));
  await passWithoutLoss(cluster, 5);
  assert.equal(cluster.pauses.get('db')?.length, 1);
  cluster.expectNoTrouble();
});

it('a refresh hands over only after the tasks on the previous machine have started', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  await cluster.deploy('search', { replicas: 3, maxPerNode: 1, healthyAfter: 90 * SECOND });
  await cluster.publishAmi();
  assert.ok(await passWithoutLoss(cluster, 55, () => cluster.unpatched.length === 0));
  await passWithoutLoss(cluster, 6);
  assert.deepEqual(cluster.pauses.get('search'), []);
  cluster.expectNoTrouble();
});

it("the only manager's replacement begins after the tasks on the workers have started", async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1, workers: 2 });
  const leader = findLeader(cluster);
  const search = { name: 'search', replicas: 3, maxPerNode: 1, healthyAfter: 6 * MINUTE };
  void cluster.world.fleet.swarm.createService(leader.id, search);
  cluster.world.outages.accepts(leader.id);
  await replace(cluster, HOME);
  assert.ok(await passWithoutLoss(cluster, 12, () => leader.state !== 'running'));
  await passWithoutLoss(cluster, 5);
});

it("the only manager's planned outage alarms nobody after the longest wait", async () => {
  const cluster = await OrdinaryCluster.start({ machines: 1, workers: 2 });
  const { world } = cluster;
  const leader = findLeader(cluster);
  const hopeless = { name: 'hopeless', replicas: 3, maxPerNode: 1, labels: { 'everswarm.notify': 'false' } };
  void world.fleet.swarm.createService(leader.id, { ...hopeless, healthyAfter: 600 * MINUTE });
  world.outages.accepts(leader.id);
  await replace(cluster, HOME);
  assert.ok(await cluster.pass(14, () => leader.state !== 'running'));
  const reportsLostQuorum = () => (world.outlets.metrics.get('QuorumMargin') ?? 0) < 0;
  assert.equal(await cluster.pass(6, reportsLostQuorum), false);
  cluster.expectNoTrouble();
});

it('a task that never becomes healthy delays the hand-over by ten minutes, also beside a frequent job', async () => {
  const cluster = await OrdinaryCluster.start({ machines: 3 });
  const { world } = cluster;
  const leader = findLeader(cluster);
  const hopeless = { name: 'hopeless', replicas: 3, maxPerNode: 1, labels: { 'everswarm.notify': 'false' } };
  void world.fleet.swarm.createService(leader.id, { ...hopeless, healthyAfter: 600 * MINUTE });
  void deployJob(world, { name: 'often', expression: '* * * * *', work: { lasts: 20 * SECOND, exitCode: 0 } });
  await cluster.pass(2);
  await replace(cluster, leader.privateIp);
  const hasHandedOver = () => !world.fleet.swarm.leaders().includes(leader.id);
  assert.equal(await cluster.pass(9, hasHandedOver), false);
  assert.ok(await cluster.pass(4, hasHandedOver));
  cluster.expectNoTrouble();
});
