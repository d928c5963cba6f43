import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { localData } from '../../../lab/machines/simulated/swarm/mounts.ts';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import type { MachineOrder } from '../../../lib/cluster/records.ts';
import { makeRefreshDue, WINDOW_OPENS } from '../amis/new-amis.ts';
import { awsError } from '../aws-error.ts';
import { CHANGES, withGroup } from '../changes.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { breakStarts, deployEverywhere, isHalfDead } from '../starts/ordeal.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { cut, isManager } from '../victims.ts';
import type { World } from '../world.ts';
import { deployFragile, FRAGILE, findFragileMachine, strikeLatentFault } from './ordeal.ts';

const FOREVER = { cause: 'runtime', lasts: 'forever' } as const;

async function story(spec: ReturnType<typeof specOf>, play: (world: World) => Promise<void>, more: Overrides = {}) {
  assert.deepEqual(await runScenario(1, { checksServices: true, startsAt: WINDOW_OPENS, ...more }, play, spec), []);
}

const listMachines = ({ truth }: World) => truth.live().map(({ id }) => id);
const listWorkers = ({ truth }: World) => truth.sizedGroup('workers');
const findFragile = (world: World) => findFragileMachine(world) ?? assert.fail('the service is down');
const isGone = (world: World, { id }: Instance) => !listMachines(world).includes(id);
const readMail = ({ outlets }: World) => outlets.mailed.join('\n');

async function orderReplacement(world: World, { id }: Instance, more: Partial<MachineOrder> = {}): Promise<void> {
  const { truth, store, clock, timeline } = world;
  truth.ordered.add(id);
  timeline.add('user', `orders the replacement of ${id}`);
  await store.setOrder(id, { instanceId: id, what: 'replace', by: 'ada', reason: 'old', at: clock.now(), ...more });
}

async function expectEnd(world: World, machine: Instance, minutes: number): Promise<void> {
  const hasEnded = await world.clock.run(() => isGone(world, machine), minutes * MINUTE);
  assert.ok(hasEnded, JSON.stringify(await world.store.status()));
}

/** Fails if the fragile service is down in any second of this time. */
async function expectNoPause(world: World, minutes: number): Promise<void> {
  const { id } = findFragile(world);
  assert.equal(await world.clock.run(() => findFragileMachine(world)?.id !== id, minutes * MINUTE), false);
}

describe('a machine that starts no new tasks', () => {
  it('keeps a service that can run nowhere else, until a person orders its replacement', () =>
    story(specOf(3, 0), async (world) => {
      await deployFragile(world, listMachines(world)[0]);
      const home = findFragile(world);
      breakStarts(world, home.id, FOREVER);
      await deployEverywhere(world, 'web');
      await expectNoPause(world, 8);
      assert.match(readMail(world), /fragile runs only on this machine.*"everswarm machine replace 10\.42\.\d\.10"/);
      await orderReplacement(world, home);
      await expectEnd(world, home, 5);
    }));

  it('keeps the data that a task has left behind on it', () =>
    story(specOf(1, 2), async (world) => {
      const { fleet, truth } = world;
      const mounts = [{ volume: 'data', hasDevice: false }];
      void fleet.swarm.createService(viaLeader(world), { name: 'web', replicas: 1 });
      await run(world, MINUTE);
      void fleet.swarm.createService(viaLeader(world), { name: 'db', replicas: 1, order: 'stop-first', mounts });
      await run(world, MINUTE);
      const diskOf = ({ id }: Instance) => truth.engine(id)?.disk ?? assert.fail();
      const worker = listWorkers(world).find((one) => localData(diskOf(one), 'data') !== undefined) ?? assert.fail();
      breakStarts(world, worker.id, FOREVER);
      void fleet.swarm.redeployService(viaLeader(world), 'db', {});
      await run(world, 14 * MINUTE);
      assert.match(readMail(world), /local volume data of db would be lost.*everswarm machine replace/);
      // One answer that gets lost must not release the hold.
      fleet.faults.agentOffline(worker.id);
      await run(world, 90_000);
      fleet.faults.agentOnline(worker.id);
      await run(world, 3 * MINUTE);
      assert.equal(isGone(world, worker), false);
    }));

  it('keeps its working tasks if a new machine has not cured the symptom elsewhere', () =>
    story(specOf(1, 2), async (world) => {
      const [first, second] = listWorkers(world);
      assert.ok(first !== undefined && second !== undefined);
      breakStarts(world, first.id, FOREVER);
      await deployEverywhere(world, 'api');
      await expectEnd(world, first, 12);
      await run(world, 2 * MINUTE);
      await deployEverywhere(world, 'web');
      await run(world, MINUTE);
      const successor = listWorkers(world).find((one) => one !== second) ?? assert.fail();
      breakStarts(world, successor.id, FOREVER);
      await deployEverywhere(world, 'blog');
      await run(world, 3 * MINUTE);
      breakStarts(world, second.id, { cause: 'runtime', lasts: 'until-restart' });
      await deployEverywhere(world, 'shop');
      await run(world, 8 * MINUTE);
      assert.ok(isHalfDead(world, second.id));
      assert.match(readMail(world), /the remedies have not cured the same symptom on another machine/);
    }));

  it('leaves the load balancer before its engine restarts', () =>
    story({ ...specOf(3, 0), ingress: {} }, async (world) => {
      const { fleet, region, clock } = world;
      const labels = { 'everswarm.host': 'shop.example.com' };
      void fleet.swarm.createService(viaLeader(world), { name: 'shop', replicas: 3, labels, ports: [{ target: 80 }] });
      await run(world, 3 * MINUTE);
      const manager = world.truth.live().find(({ id }) => id !== viaLeader(world)) ?? assert.fail();
      const isTarget = () =>
        [...region.internals.balancer.groups]
          .flatMap(({ targets }) => targets)
          .some(({ address, drainsUntil = Infinity }) => address === manager.privateIp && drainsUntil > clock.now());
      assert.ok(isTarget());
      breakStarts(world, manager.id, { cause: 'runtime', lasts: 'until-restart' });
      await deployEverywhere(world, 'api');
      assert.ok(await clock.run(() => !isHalfDead(world, manager.id), 8 * MINUTE));
      assert.equal(isTarget(), false);
      assert.ok(await clock.run(isTarget, 4 * MINUTE));
    }));
});

describe('while a policy denies launches', () => {
  it('the refresh ends no manager, and continues when the policy is gone', () =>
    story(specOf(3, 0), async (world) => {
      const before = listMachines(world);
      const cure = await strikeLatentFault(world, 'launches-denied');
      await makeRefreshDue(world);
      await run(world, 8 * MINUTE);
      assert.deepEqual(listMachines(world), before);
      assert.match(readMail(world), /EC2 would not launch the next machine \(UnauthorizedOperation.* --force"/);
      cure();
      assert.ok(await world.clock.run(() => before.some((id) => !listMachines(world).includes(id)), 5 * MINUTE));
    }));

  it('a rollout without a surge ends no worker', () =>
    story(specOf(1, 2), async (world) => {
      const before = listMachines(world);
      await strikeLatentFault(world, 'launches-denied');
      await world.commit((spec) => {
        const [maxSurge, maxUnavailable] = [{ kind: 'count', count: 0 } as const, { kind: 'count', count: 1 } as const];
        const update = { ...(spec.groups['workers']?.update ?? assert.fail()), maxSurge, maxUnavailable };
        return withGroup(spec, 'workers', { instanceType: 't4g.medium', update });
      });
      await run(world, 5 * MINUTE);
      assert.deepEqual(listMachines(world), before);
      assert.equal((await world.store.status())?.held.length, 1);
    }));
});

describe('if the registry has lost the image of a service', () => {
  async function deployOnWorker(world: World): Promise<Instance> {
    void world.fleet.swarm.createService(viaLeader(world), { name: 'web', replicas: 1 });
    await run(world, MINUTE);
    await deployFragile(world);
    await strikeLatentFault(world, 'image-deleted');
    assert.equal(isManager(findFragile(world)), false);
    return findFragile(world);
  }

  it('an order ends its machine only with --force', () =>
    story(specOf(1, 1), async (world) => {
      const worker = await deployOnWorker(world);
      await orderReplacement(world, worker);
      await expectNoPause(world, 8);
      assert.match(
        readMail(world),
        new RegExp(`no longer has the image fragile.*machine replace ${worker.id} --force`),
      );
      await orderReplacement(world, worker, { isForced: true });
      await expectEnd(world, worker, 4);
    }));

  it('a refresh replaces the other machines, and does not blame the AMI', () =>
    story(specOf(1, 2), async (world) => {
      const worker = await deployOnWorker(world);
      const other = listWorkers(world).find((one) => one !== worker) ?? assert.fail();
      await makeRefreshDue(world);
      await expectNoPause(world, 35);
      assert.ok(isGone(world, other));
      assert.doesNotMatch(readMail(world), /AMI has failed|rolled back/);
      world.fleet.world.startFaults.deletedImages.clear();
      await expectEnd(world, worker, 30);
    }));

  it('the replacement of a withdrawn AMI brings a lost machine back, and keeps the machine with the image', () =>
    story(specOf(1, 2), async (world) => {
      const worker = await deployOnWorker(world);
      const other = listWorkers(world).find((one) => one !== worker) ?? assert.fail();
      CHANGES['images-withdrawn'](world);
      world.timeline.add('fault', `${other.id} dies`);
      cut(world, other);
      await expectNoPause(world, 15);
      assert.ok(listWorkers(world).some((one) => one !== worker && world.truth.works(one)));
      assert.match(readMail(world), /no longer has the image fragile/);
      world.fleet.world.startFaults.deletedImages.clear();
      await expectEnd(world, worker, 30);
    }));

  it('a machine without tasks keeps the last copy', () =>
    story(specOf(1, 1), async (world) => {
      const worker = await deployOnWorker(world);
      void world.fleet.swarm.scaleService(viaLeader(world), FRAGILE, 0);
      await run(world, MINUTE);
      await world.commit((spec) => withGroup(spec, 'workers', { allocation: { kind: 'size', size: 0 } }));
      await run(world, 4 * MINUTE);
      assert.equal(isGone(world, worker), false);
      await orderReplacement(world, worker, { isForced: true });
      await expectEnd(world, worker, 3);
    }));

  it('a dead machine is replaced all the same', () =>
    story(specOf(1, 1), async (world) => {
      const worker = await deployOnWorker(world);
      world.timeline.add('fault', `${worker.id} dies`);
      cut(world, worker);
      assert.ok(await world.clock.run(() => listWorkers(world).some((one) => one !== worker), MINUTE));
    }));

  it('a machine that EC2 retires is replaced all the same', () =>
    story(specOf(1, 1), async (world) => {
      const worker = await deployOnWorker(world);
      world.timeline.add('fault', `EC2 retires ${worker.id}`);
      const notBefore = world.clock.now() + 14 * 24 * 60 * MINUTE;
      world.region.ec2.schedule(worker.id, { id: 'instance-event-1', code: 'instance-retirement', notBefore });
      await expectEnd(world, worker, 8);
    }));
});

it('a check that keeps failing delays a rollout, but does not block it', () => {
  const askAboutImpact = () => Promise.reject(new Error('no answer'));
  const failing: Overrides = { dependencies: (real) => ({ ...real, askAboutImpact }) };
  return story(
    specOf(1, 1),
    async (world) => {
      world.sideRules.knowsAllFaults = false;
      const [worker = assert.fail()] = listWorkers(world);
      await world.commit((spec) => withGroup(spec, 'workers', { instanceType: 't4g.medium' }));
      await run(world, 4 * MINUTE);
      assert.equal(isGone(world, worker), false);
      await expectEnd(world, worker, 8);
      assert.ok(await isWholeWithin(world, 5 * MINUTE));
    },
    failing,
  );
});

it('a dry run that EC2 refuses for a lasting reason costs no manager', () => {
  const carry: Overrides['carry'] =
    (real) =>
    (service, name, input, ...rest) =>
      Reflect.get(input, 'InstanceType') === 't4g.medium'
        ? Promise.reject(awsError('InvalidParameterCombination', 400))
        : real(service, name, input, ...rest);
  const play = async (world: World) => {
    const before = listMachines(world);
    await world.commit((spec) => withGroup(spec, 'managers', { instanceType: 't4g.medium' }));
    await run(world, 5 * MINUTE);
    assert.deepEqual(listMachines(world), before);
    assert.match(readMail(world), /InvalidParameterCombination.*declare another instanceType/);
  };
  return story(specOf(3, 0), play, { carry });
});
