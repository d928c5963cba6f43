import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PACES } from '../../../../lab/region/paces.ts';
import { codeOf, type Lab, labRegion, launched, network, stateOf } from '../support/lab-region.ts';

/** The system check, the instance check and the time of failure of the only running instance. */
async function checks({ ec2 }: Lab) {
  const [{ SystemStatus, InstanceStatus } = assert.fail()] =
    (await ec2.describeInstanceStatus({})).InstanceStatuses ?? [];
  const since = InstanceStatus?.Details?.[0]?.ImpairedSince?.getTime();
  return [SystemStatus?.Status, InstanceStatus?.Status, since];
}

describe('status checks', () => {
  it('fail some time after the host has failed, until EC2 has moved the instance to another one', async () => {
    const lab = labRegion({ statusCheckMilliseconds: 60_000 });
    const id = await launched(lab, (await network(lab)).subnetA);
    const failedAt = lab.clock.now();
    await lab.region.ec2.failHost(id, 300_000);
    assert.deepEqual(await checks(lab), ['ok', 'ok', undefined]);
    await lab.clock.advance(60_000);
    assert.deepEqual(await checks(lab), ['impaired', 'impaired', failedAt]);
    assert.equal(await stateOf(lab, id), 'running');
    await lab.clock.advance(240_000);
    assert.deepEqual(await checks(lab), ['ok', 'ok', undefined]);
    assert.equal(lab.fleet.machines.get(id)?.on, true);
    assert.deepEqual(lab.region.faults, []);
  });

  for (const [what, systemCheck, strike] of [
    ['a dead host', 'impaired', (lab: Lab, id: string) => lab.region.ec2.powerCut(id)],
    ['a frozen machine', 'ok', (lab: Lab, id: string) => lab.fleet.freeze(id)],
  ] as const) {
    it(`report ${what} as late as recorded at EC2's pace, while the instance stays running`, async () => {
      const lab = labRegion();
      const id = await launched(lab, (await network(lab)).subnetA);
      Object.assign(lab.region.settings, PACES.ec2);
      const failedAt = lab.clock.now();
      await strike(lab, id);
      await lab.clock.advance(251_000);
      assert.deepEqual(await checks(lab), ['ok', 'ok', undefined]);
      await lab.clock.advance(1_000);
      assert.deepEqual(await checks(lab), [systemCheck, 'impaired', failedAt + 206_000]);
      await lab.clock.advance(3_600_000);
      assert.equal(await stateOf(lab, id), 'running');
    });
  }

  it('can fail without a date', async () => {
    const lab = labRegion({ impairedSinceMilliseconds: 'omitted' });
    await lab.region.ec2.failHost(await launched(lab, (await network(lab)).subnetA));
    assert.deepEqual(await checks(lab), ['impaired', 'impaired', undefined]);
  });

  it('tell a machine that hangs from a failed host', async () => {
    const lab = labRegion();
    const id = await launched(lab, (await network(lab)).subnetA);
    await lab.fleet.freeze(id);
    assert.deepEqual(await checks(lab), ['ok', 'impaired', lab.clock.now()]);
    lab.fleet.hangs.delete(id);
    assert.deepEqual(await checks(lab), ['ok', 'ok', undefined]);
  });

  it('fail while the network of a machine is cut', async () => {
    const lab = labRegion();
    const id = await launched(lab, (await network(lab)).subnetA);
    await lab.region.ec2.cutNetwork(id, 30_000);
    assert.deepEqual(await checks(lab), ['ok', 'impaired', lab.clock.now()]);
    await lab.clock.advance(30_000);
    assert.deepEqual(await checks(lab), ['ok', 'ok', undefined]);
    await lab.region.ec2.cutNetwork(id, 30_000);
    await lab.region.ec2.powerCut(id);
    await lab.clock.advance(30_000);
    assert.deepEqual(lab.region.faults, []);
  });

  it('list scheduled events', async () => {
    const lab = labRegion();
    const id = await launched(lab, (await network(lab)).subnetA);
    lab.region.ec2.schedule(id, { id: 'instance-event-1', code: 'instance-retirement', notBefore: 86_400_000 });
    const [status] = (await lab.ec2.describeInstanceStatus({ InstanceIds: [id] })).InstanceStatuses ?? [];
    assert.deepEqual(
      status?.Events?.map(({ Code, NotBefore }) => [Code, NotBefore?.getTime()]),
      [['instance-retirement', 86_400_000]],
    );
  });
});

describe('an outage of a zone', () => {
  it('hides all instances from requests that do not name only instances in other zones', async () => {
    const lab = labRegion();
    const { subnetA, subnetB } = await network(lab);
    const [out, other] = [await launched(lab, subnetA), await launched(lab, subnetB)];
    lab.region.ec2.setOutage('us-east-1a', true);
    const describeIds = (...InstanceIds: string[]) => lab.ec2.describeInstances({ InstanceIds });
    for (const call of [lab.ec2.describeInstances({}), describeIds(out), describeIds(out, other)]) {
      assert.equal(await codeOf(call), 'Unavailable');
    }
    assert.equal(await stateOf(lab, other), 'running');
    lab.region.ec2.setOutage('us-east-1a', false);
    assert.equal(await stateOf(lab, out), 'running');
  });
});
