import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MINUTE } from '../../../lib/base/time.ts';
import { awsError } from '../aws-error.ts';
import { startManagers } from './failed-hosts.ts';

describe('managers whose hosts have failed', () => {
  it('are replaced one at a time without a person, even if all three have failed', async () => {
    const { world, managers, ended, failHosts, pass, read, expectQuorum, expectWhole, listRequestsToStop } =
      await startManagers(3);
    failHosts(...managers);
    await pass(6);
    const status = await read('status');
    assert.match(status, /the hosts under 10.42.0.10, 10.42.1.10, 10.42.2.10 have failed/);
    assert.match(status, /You need not do anything: the controller gives EC2 another/);
    assert.deepEqual(ended, []);

    await expectQuorum(8);
    assert.deepEqual(ended, managers.slice(0, 2));
    await expectWhole(5);
    await pass(2);
    assert.deepEqual(listRequestsToStop(), []);
    const { outage, suspicions } = (await world.store.load()).records;
    assert.deepEqual([outage, suspicions.size], [undefined, 0]);
  });

  it("wait ten minutes for a successor that has no capacity, and then it is another zone's turn", async () => {
    const { world, at, ended, failHosts, pass, expect, expectQuorum, read } = await startManagers(3);
    const [first, second] = [at('10.42.0.10'), at('10.42.1.10')];
    world.region.ec2.setRoom(first.zone, -1);
    failHosts(first, second);
    await expect(10, () => ended.length === 1);
    await pass(9.5);
    assert.deepEqual(ended, [first]);
    assert.match(await read('status'), /waits up to .* for the new machine at 10.42.0.10/);
    await expectQuorum(4);
    assert.deepEqual(ended, [first, second]);
  });

  it('stay for EC2 to recover them once a quota has refused the first successor', async () => {
    const { world, managers, ended, pass, read, expectQuorum, listRequestsToStop } = await startManagers(3);
    world.weather.launchRefusal = 'VcpuLimitExceeded';
    for (const { id } of managers.slice(0, 2)) void world.region.ec2.failHost(id, 25 * MINUTE);
    await pass(22);
    assert.match(await read('status'), /keeps the machine, which EC2 may still recover.*raise the vCPU quota/);
    await expectQuorum(8);
    assert.deepEqual(ended, managers.slice(0, 1));
    assert.deepEqual(listRequestsToStop(), []);
  });

  it('are replaced although the dry run reports a quota that the termination frees', async () => {
    const { world, managers, answers, ended, failHosts, expectQuorum } = await startManagers(3);
    const isFull = () => world.truth.live().length >= 3;
    answers.set('RunInstances', (send) => (isFull() ? Promise.reject(awsError('VcpuLimitExceeded', 400)) : send()));
    failHosts(...managers.slice(0, 2));
    await expectQuorum(12);
    assert.deepEqual(ended, managers.slice(0, 1));
  });
});
