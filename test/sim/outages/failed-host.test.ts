import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startOnlyManager } from './failed-host.ts';

describe('an only manager whose host has failed', () => {
  it('is replaced after five minutes, and every view says so', async () => {
    const { cluster, world, failHost, expectKept, expectBack, read } = await startOnlyManager();
    failHost();
    await expectKept(3);
    for (const text of [await cluster.team.raiseAlarm('quorum-lost'), await read('status'), await read('doctor')]) {
      assert.match(text, /the host under 10.42.0.10 has failed/);
      assert.match(text, /You need not do anything: the controller gives EC2 another/);
    }
    await expectBack(5);
    await cluster.pass(3);
    assert.equal((await world.store.status())?.whole, true);
    assert.equal((await world.store.load()).records.outage, undefined);
  });

  it('gets five minutes from the first report if EC2 gives no date, and again after a check has passed', async () => {
    const { answers, failHost, reportHost, expectKept, expectBack } = await startOnlyManager();
    failHost();
    reportHost();
    await expectKept(4);
    answers.set('DescribeInstanceStatus', async () => ({}));
    await expectKept(2);
    reportHost();
    await expectKept(5);
    await expectBack(4);
  });

  it('stays if EC2 recovers it during the snapshot', async () => {
    const { cluster, world, old, answers, failHost, expectKept } = await startOnlyManager();
    answers.set('CreateSnapshot', async (send) => {
      failHost(0);
      await world.clock.sleep(100);
      return await send();
    });
    failHost();
    await expectKept(12);
    assert.deepEqual(cluster.findMachines('db'), [old]);
    const { outage, suspicions } = (await world.store.load()).records;
    assert.deepEqual([outage, suspicions.size], [undefined, 0]);
  });

  it('stays while it answers', async () => {
    const { reportHost, expectKept, read } = await startOnlyManager();
    reportHost();
    await expectKept(12);
    assert.doesNotMatch(await read('status'), /is down/);
  });
});
