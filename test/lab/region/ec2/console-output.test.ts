import assert from 'node:assert/strict';
import { it } from 'node:test';
import { given, labRegion, network, SMALL } from '../support/lab-region.ts';

it('GetConsoleOutput needs Latest while the machine runs, and keeps the output after its termination', async () => {
  const lab = labRegion();
  const { Instances } = await lab.ec2.runInstances({ ...SMALL, SubnetId: (await network(lab)).subnetA });
  const InstanceId = given(Instances?.[0]?.InstanceId);
  const read = async (Latest: boolean) => {
    await lab.region.idle();
    return atob((await lab.ec2.getConsoleOutput({ InstanceId, Latest })).Output ?? '');
  };
  assert.equal(await read(false), '');
  assert.equal(await read(true), `console of ${InstanceId}\r\n`);
  await lab.ec2.terminateInstances({ InstanceIds: [InstanceId] });
  assert.equal(await read(false), `console of ${InstanceId}\r\n`);
});
