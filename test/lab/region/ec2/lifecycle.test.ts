import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PACES } from '../../../../lab/region/paces.ts';
import { codeOf, given, type Lab, labRegion, launched, network, SMALL, stateOf } from '../support/lab-region.ts';

const states = (lab: Lab) => lab.events.map(({ detail }) => (detail as { state: string }).state);

describe('an instance', () => {
  it('shuts down at once, then loses its machine, its root volume and its own interface', async () => {
    const lab = labRegion();
    const { subnetA } = await network(lab);
    const id = await launched(lab, subnetA);
    const answer = await lab.ec2.terminateInstances({ InstanceIds: [id] });
    assert.equal(answer.TerminatingInstances?.[0]?.PreviousState?.Name, 'running');
    assert.equal(answer.TerminatingInstances?.[0]?.CurrentState?.Name, 'shutting-down');
    await lab.region.idle();
    assert.deepEqual(states(lab), ['pending', 'running', 'shutting-down', 'terminated']);
    assert.deepEqual(lab.fleet.log.slice(-2), [`stop ${id} quick`, `release ${id}`]);
    assert.equal((await lab.ec2.describeVolumes({})).Volumes?.length, 0);
    assert.equal((await lab.ec2.describeNetworkInterfaces({})).NetworkInterfaces?.length, 0);
    const seen = given((await lab.ec2.describeInstances({ InstanceIds: [id] })).Reservations?.[0]?.Instances?.[0]);
    assert.equal(seen.PrivateIpAddress, undefined);
    assert.deepEqual(seen.BlockDeviceMappings, []);
    await lab.ec2.terminateInstances({ InstanceIds: [id] });
    await lab.clock.advance(3_600_000);
    assert.equal(await codeOf(lab.ec2.describeInstances({ InstanceIds: [id] })), 'InvalidInstanceID.NotFound');
    assert.equal((await lab.ec2.describeInstances({})).Reservations?.length, 0);
  });

  for (const isEarly of [true, false]) {
    it(`loses its profile and then its interface, which is free ${isEarly ? 'early' : 'late'}`, async () => {
      const lab = labRegion({ ...PACES.ec2, freesInterfaceEarly: isEarly, refusesTokenEarly: isEarly });
      const { subnetA } = await network(lab);
      const request = { ...SMALL, SubnetId: subnetA, IamInstanceProfile: { Name: 'workers' }, ClientToken: 'once' };
      const InstanceIds = [given((await lab.ec2.runInstances(request)).Instances?.[0]?.InstanceId)];
      const describeAfter = async (milliseconds: number) => {
        await lab.clock.advance(milliseconds);
        const seen = given((await lab.ec2.describeInstances({ InstanceIds })).Reservations?.[0]?.Instances?.[0]);
        return [seen.State?.Name, seen.IamInstanceProfile !== undefined, seen.NetworkInterfaces?.length];
      };
      await lab.clock.advance(20_000);
      await lab.ec2.terminateInstances({ InstanceIds });
      assert.deepEqual(await describeAfter(17_000), ['shutting-down', true, 1]);
      assert.deepEqual(await describeAfter(5_000), ['shutting-down', false, 1]);
      assert.deepEqual(await describeAfter(5_000), ['shutting-down', false, 0]);
      assert.equal((await lab.ec2.describeNetworkInterfaces({})).NetworkInterfaces?.length, isEarly ? 0 : 1);
      if (isEarly) assert.equal(await codeOf(lab.ec2.runInstances(request)), 'IdempotentInstanceTerminated');
      else assert.equal((await lab.ec2.runInstances(request)).Instances?.[0]?.InstanceId, InstanceIds[0]);
      assert.deepEqual(await describeAfter(5_000), ['terminated', false, 0]);
    });
  }

  it('can be terminated while its machine boots', async () => {
    const lab = labRegion();
    const { subnetA } = await network(lab);
    const { promise, resolve } = Promise.withResolvers<void>();
    lab.fleet.gate = promise;
    const answer = await lab.ec2.runInstances({ ...SMALL, SubnetId: subnetA });
    const id = given(answer.Instances?.[0]?.InstanceId);
    await lab.ec2.terminateInstances({ InstanceIds: [id] });
    resolve();
    await lab.region.idle();
    assert.deepEqual(states(lab), ['pending', 'shutting-down', 'terminated']);
    assert.equal(lab.fleet.machines.size, 0);
    assert.deepEqual(lab.region.faults, []);
  });

  it('stops, starts and reboots, and has its volumes again after a start', async () => {
    const lab = labRegion();
    const { subnetA } = await network(lab);
    const id = await launched(lab, subnetA);
    const VolumeId = given((await lab.ec2.createVolume({ AvailabilityZone: 'us-east-1a', Size: 1 })).VolumeId);
    await lab.region.idle();
    await lab.ec2.attachVolume({ VolumeId, InstanceId: id, Device: '/dev/sdf' });
    await lab.ec2.stopInstances({ InstanceIds: [id] });
    await lab.region.idle();
    assert.equal(await stateOf(lab, id), 'stopped');
    assert.equal(lab.fleet.machines.get(id)?.volumes.size, 0);
    assert.equal((await lab.ec2.describeVolumes({ VolumeIds: [VolumeId] })).Volumes?.[0]?.State, 'in-use');
    assert.equal(await codeOf(lab.ec2.rebootInstances({ InstanceIds: [id] })), 'IncorrectState');
    await lab.ec2.startInstances({ InstanceIds: [id] });
    await lab.region.idle();
    assert.equal(await stateOf(lab, id), 'running');
    assert.deepEqual([...given(lab.fleet.machines.get(id)).volumes], [VolumeId]);
    await lab.ec2.rebootInstances({ InstanceIds: [id] });
    await lab.region.idle();
    assert.equal(lab.fleet.log.at(-1), `reboot ${id}`);
    assert.deepEqual(states(lab), ['pending', 'running', 'stopping', 'stopped', 'pending', 'running']);
    assert.deepEqual(lab.region.faults, []);
  });

  it('ignores a reboot after its termination', async () => {
    const lab = labRegion();
    const { subnetA } = await network(lab);
    const id = await launched(lab, subnetA);
    await lab.ec2.terminateInstances({ InstanceIds: [id] });
    await lab.region.idle();
    await lab.ec2.rebootInstances({ InstanceIds: [id] });
    await lab.region.idle();
    assert.equal(await stateOf(lab, id), 'terminated');
    assert.ok(!lab.fleet.log.includes(`reboot ${id}`));
    assert.deepEqual(lab.region.faults, []);
  });

  it('dies at once in a power cut, and releases its volume when EC2 notices', async () => {
    const lab = labRegion({ powerCutNoticeMilliseconds: 2000 });
    const { subnetA } = await network(lab);
    const id = await launched(lab, subnetA);
    const VolumeId = given((await lab.ec2.createVolume({ AvailabilityZone: 'us-east-1a', Size: 1 })).VolumeId);
    await lab.clock.flush();
    await lab.ec2.attachVolume({ VolumeId, InstanceId: id, Device: '/dev/sdf' });
    await lab.clock.flush();
    await lab.region.ec2.powerCut(id);
    assert.equal(lab.fleet.machines.get(id)?.on, false);
    assert.equal(await stateOf(lab, id), 'running');
    await lab.clock.advance(2000);
    await lab.region.idle();
    assert.equal(await stateOf(lab, id), 'terminated');
    assert.deepEqual(states(lab), ['pending', 'running', 'shutting-down', 'terminated']);
    assert.equal((await lab.ec2.describeVolumes({ VolumeIds: [VolumeId] })).Volumes?.[0]?.State, 'available');
    assert.deepEqual(lab.region.faults, []);
  });

  it('can be stopped by hand, and listed without an API call', async () => {
    const lab = labRegion();
    const { subnetA } = await network(lab);
    const id = await launched(lab, subnetA);
    const calls = lab.region.calls.entries.length;
    lab.region.ec2.stopByHand(id);
    await lab.region.idle();
    assert.deepEqual(
      lab.region.ec2.instances().map(({ instanceId, state }) => ({ instanceId, state })),
      [{ instanceId: id, state: 'stopped' }],
    );
    assert.equal(lab.region.calls.entries.length, calls);
  });

  it('reports what is wrong with an id', async () => {
    const { ec2 } = labRegion();
    assert.equal(
      await codeOf(ec2.terminateInstances({ InstanceIds: ['i-00000000000000000'] })),
      'InvalidInstanceID.NotFound',
    );
    assert.equal(await codeOf(ec2.terminateInstances({ InstanceIds: ['nonsense'] })), 'InvalidInstanceID.Malformed');
    assert.equal(await codeOf(ec2.stopInstances({ InstanceIds: [] })), 'MissingParameter');
  });

  it('can be protected from termination, and has a status while it runs', async () => {
    const lab = labRegion();
    const { subnetA } = await network(lab);
    const answer = await lab.ec2.runInstances({ ...SMALL, SubnetId: subnetA, DisableApiTermination: true });
    const id = given(answer.Instances?.[0]?.InstanceId);
    assert.equal(await codeOf(lab.ec2.terminateInstances({ InstanceIds: [id] })), 'OperationNotPermitted');
    const all = await lab.ec2.describeInstanceStatus({ IncludeAllInstances: true });
    assert.equal(all.InstanceStatuses?.length, 1);
    await lab.region.idle();
    const running = await lab.ec2.describeInstanceStatus({});
    assert.equal(running.InstanceStatuses?.[0]?.InstanceStatus?.Status, 'ok');
  });
});

describe('settings of the region', () => {
  it('can hide a new instance, throttle launches, and delay or lose events', async () => {
    const lab = labRegion({ instanceVisibleMilliseconds: 500, throttle: 'published', eventLossRate: 1 });
    const { subnetA } = await network(lab);
    const id = await launched(lab, subnetA);
    assert.equal(await codeOf(lab.ec2.describeInstances({ InstanceIds: [id] })), 'InvalidInstanceID.NotFound');
    await lab.clock.advance(500);
    assert.equal(await stateOf(lab, id), 'running');
    const many = await Promise.allSettled(
      Array.from({ length: 8 }, () => lab.ec2.runInstances({ ...SMALL, SubnetId: subnetA })),
    );
    const refused = many.flatMap((one) => (one.status === 'rejected' ? [one.reason.name] : []));
    assert.ok(refused.length >= 2 && refused.every((name) => name === 'RequestLimitExceeded'), String(refused));
    assert.deepEqual(lab.events, []);
  });

  it('can delay every call and every boot', async () => {
    const lab = labRegion({ callMilliseconds: 100, pendingMilliseconds: 3000, eventDelayMilliseconds: 1000 });
    let done = false;
    const call = lab.ec2.describeVpcs({}).then(() => {
      done = true;
    });
    assert.ok(await lab.clock.run(() => done, 1000));
    await call;
    assert.equal(lab.clock.monotonic(), 100);
  });
});

describe("the pace of EC2's own work", () => {
  it('is as published: an instance runs after 5 s, and its system starts 10 s later, with its volumes', async () => {
    const lab = labRegion(PACES.ec2);
    const { subnetA } = await network(lab);
    const VolumeId = given((await lab.ec2.createVolume({ AvailabilityZone: 'us-east-1a', Size: 1 })).VolumeId);
    await lab.clock.advance(2_000);
    const answer = await lab.ec2.runInstances({ ...SMALL, SubnetId: subnetA });
    const id = given(answer.Instances?.[0]?.InstanceId);
    await lab.clock.advance(4_900);
    assert.equal(await stateOf(lab, id), 'pending');
    await lab.clock.advance(100);
    assert.equal(await stateOf(lab, id), 'running');
    await lab.ec2.attachVolume({ VolumeId, InstanceId: id, Device: '/dev/sdf' });
    await lab.clock.advance(9_900);
    const volume = (await lab.ec2.describeVolumes({ VolumeIds: [VolumeId] })).Volumes?.[0];
    assert.equal(volume?.Attachments?.[0]?.State, 'attached');
    assert.equal(lab.fleet.machines.size, 0);
    await lab.clock.advance(100);
    assert.deepEqual([...given(lab.fleet.machines.get(id)).volumes], [VolumeId]);

    await lab.ec2.terminateInstances({ InstanceIds: [id] });
    await lab.clock.advance(2_000);
    assert.ok(lab.fleet.log.includes(`stop ${id} clean`));
    await lab.clock.advance(27_900);
    assert.equal(await stateOf(lab, id), 'shutting-down');
    await lab.clock.advance(100);
    assert.equal(await stateOf(lab, id), 'terminated');
    assert.equal(lab.fleet.machines.size, 0);
    assert.deepEqual(lab.region.faults, []);
  });

  it('skips a shutdown with SkipOsShutdown, and ends a hanging one only if Force comes with it', async () => {
    const lab = labRegion({ terminateHow: 'clean' });
    const { subnetA } = await network(lab);
    const [hanging, other] = [await launched(lab, subnetA), await launched(lab, subnetA)];
    await lab.fleet.freeze(hanging);
    const end = (id: string, how = {}) => lab.ec2.terminateInstances({ InstanceIds: [id], ...how });
    await end(hanging);
    await end(hanging, { Force: true });
    await end(hanging, { SkipOsShutdown: true });
    await lab.clock.advance(60_000);
    assert.equal(await stateOf(lab, hanging), 'shutting-down');
    const seen = (await lab.ec2.describeInstances({ InstanceIds: [hanging] })).Reservations?.[0]?.Instances?.[0];
    assert.equal(seen?.StateTransitionReason, 'User initiated (2026-01-01 00:00:00 GMT)');
    await end(hanging, { Force: true, SkipOsShutdown: true });
    await end(other, { SkipOsShutdown: true });
    await lab.region.idle();
    assert.deepEqual([await stateOf(lab, hanging), await stateOf(lab, other)], ['terminated', 'terminated']);
    assert.ok(lab.fleet.log.includes(`stop ${other} kill`));
    assert.deepEqual(lab.region.faults, []);
  });

  it('cuts the power of a machine whose stop skips the shutdown', async () => {
    const lab = labRegion();
    const id = await launched(lab, (await network(lab)).subnetA);
    await lab.ec2.stopInstances({ InstanceIds: [id], SkipOsShutdown: true });
    await lab.region.idle();
    assert.ok(lab.fleet.log.includes(`stop ${id} kill`));
  });

  it('starts no system on an instance that ended, stopped or lost its host before', async () => {
    const lab = labRegion({ firmwareMilliseconds: 10_000, powerCutNoticeMilliseconds: 60_000 });
    const { subnetA } = await network(lab);
    const start = async () => {
      const answer = await lab.ec2.runInstances({ ...SMALL, SubnetId: subnetA });
      await lab.clock.advance(1_000);
      return given(answer.Instances?.[0]?.InstanceId);
    };
    const [ended, stopped, dead] = [await start(), await start(), await start()];
    await lab.ec2.terminateInstances({ InstanceIds: [ended] });
    await lab.ec2.stopInstances({ InstanceIds: [stopped] });
    await lab.region.ec2.powerCut(dead);
    await lab.clock.advance(20_000);
    assert.equal(lab.fleet.machines.size, 0);
    await lab.ec2.startInstances({ InstanceIds: [stopped] });
    await lab.clock.advance(10_000);
    assert.deepEqual([...lab.fleet.machines.keys()], [stopped]);
    assert.deepEqual(lab.region.faults, []);
  });
});
