import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../lib/cluster/cluster.ts';
import { pinFromParameter, planInput, type TestCluster, wholeCluster } from '../../../../support/cluster.ts';
import { ofKind, planned, W1, W2 } from '../planned.ts';

const workersOf = (world: TestCluster) =>
  new Cluster(planInput(world)).groups.find(({ name }) => name === 'workers') ?? assert.fail();

/** The workers have a new AMI, and the controller has noted what works with the previous one. */
function beforeTrial(idle?: string[]): TestCluster {
  const world = wholeCluster();
  pinFromParameter(world, 'workers', 0);
  const { committed } = world;
  const from = committed.images?.workers ?? assert.fail();
  const fromHash = workersOf(world).rollout.good?.hash ?? assert.fail();
  const workers = { ...from, imageId: 'ami-2', refresh: { from, fromHash } };
  world.committed = { ...committed, images: { ...committed.images, workers } };
  const { subject } = workersOf(world).trial ?? assert.fail();
  const baseline = { services: [], cutNetworks: [], hadWrongNames: false };
  const trial = { ...subject, at: world.now, baseline, idle };
  world.records.imageChecks = new Map([['workers', { group: 'workers', at: world.now, trial }]]);
  return world;
}

const verdicts = (world: TestCluster) => ofKind(planned(world).actions, 'recordTrial').map(({ reason }) => reason);

describe('a new AMI that no task has tried', () => {
  it('passes once all machines of the group have it', () => {
    const world = beforeTrial([W1, W2]);
    const configHash = workersOf(world).hash;
    world.instances = world.instances.map((one) => (one.group === 'workers' ? { ...one, configHash } : one));
    assert.deepEqual(verdicts(world), ['all machines may get ami-2: no machine is left to try it']);
  });

  it("does not pass while EC2 can't say which AMI the machines have", () => {
    const world = beforeTrial();
    const workers = world.instances.filter(({ group }) => group === 'workers');
    world.instances = world.instances.filter((one) => !workers.includes(one));
    world.outages = workers.map(({ id, zone }) => ({ zone, reason: 'Unavailable', instanceIds: [id] }));
    assert.deepEqual(verdicts(world), []);
  });
});
