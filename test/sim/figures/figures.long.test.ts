import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { dailyLoad } from './daily-load.ts';
import { databasePause } from './database-pause.ts';
import { replaceFive } from './replacement.ts';
import { scaleOut } from './scale-out.ts';

describe("a rollout of five machines, as in InfraKit's own test", () => {
  it('always keeps five workers ready and adds at most one', async () => {
    const { belowTarget, most } = await replaceFive(undefined);
    assert.deepEqual({ belowTarget, most }, { belowTarget: 0, most: 6 });
  });

  it('keeps four workers ready and adds none, if the spec allows that', async () => {
    const { belowTarget, most } = await replaceFive('{ maxSurge: 0, maxUnavailable: 1, healthySeconds: 0 }');
    assert.ok(belowTarget > 0);
    assert.equal(most, 5);
  });
});

describe("the pause of a database whose machine switches itself off, with EC2's delays of 106 s", () => {
  for (const home of ['worker', 'follower', 'leader'] as const) {
    it(`is on average at most 9 s longer on a ${home}`, async () => {
      const pauses: number[] = [];
      for (const seed of [1, 2, 3]) pauses.push(await databasePause({ home, how: 'switched off', seed }));
      const mean = pauses.reduce((sum, seconds) => sum + seconds) / pauses.length;
      assert.ok(mean > 106 && mean <= 115, `${pauses.join(', ')} s`);
    });
  }
});

describe('the pause of a database whose dead machine stays running', () => {
  it("doesn't wait for a late status check", async () => {
    const seconds = await databasePause({ home: 'leader', how: 'dead host', seed: 1 });
    assert.ok(seconds > 120 && seconds < 252, `${seconds} s`);
  });

  it('includes the five minutes that EC2 gets to move an instance, if it reports the dead host early', async () => {
    const settings = { statusCheckMilliseconds: 60_000, impairedSinceMilliseconds: 0 };
    const seconds = await databasePause({ home: 'worker', how: 'dead host', seed: 1, settings });
    assert.ok(seconds > 346 && seconds < 420, `${seconds} s`);
  });

  it("includes two minutes for the shutdown of a frozen machine, and not EC2's four", async () => {
    const dead = await databasePause({ home: 'leader', how: 'dead host', seed: 1 });
    const frozen = await databasePause({ home: 'leader', how: 'frozen', seed: 1 });
    assert.ok(frozen - dead > 100 && frozen - dead < 200, `${frozen} s instead of ${dead} s`);
  });
});

describe('the number of workers, over ten hours of a changing load', () => {
  it('stays close to the least that the tasks need, and does not change all the time', async () => {
    const { machineHours, leastHours, waits, changes } = await dailyLoad(2, 10);
    assert.ok(machineHours / leastHours <= 1.15, `${machineHours} hours instead of ${leastHours}`);
    // At most a minute until the controller looks, and some seconds for a machine to boot.
    assert.ok(waits.length > 0 && Math.max(...waits) < 90, waits.join());
    assert.ok(changes < 60, `${changes} changes`);
  });
});

describe("a scale-out to 300 workers under EC2's published limits", () => {
  it('takes little longer than the machines and the limits need, with few AWS calls', async () => {
    const { ratio, callsPerWorker, refused } = await scaleOut(300);
    assert.ok(ratio >= 1 && ratio <= 1.25, `${ratio} times the minimum`);
    assert.ok(callsPerWorker < 0.4, `${callsPerWorker} AWS calls a worker`);
    assert.equal(refused, 0);
  });
});
