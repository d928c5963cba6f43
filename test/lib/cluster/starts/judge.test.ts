import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { StartTrial } from '../../../../lib/cluster/seen/service-list.ts';
import {
  judgeStartSuspect,
  needsStartTrial,
  type StartSuspect,
  withSilentEngines,
} from '../../../../lib/cluster/starts/judge.ts';

const FAILURE = { nodeId: 'n1', service: 'api', age: 0, at: 1, runsElsewhere: true, vxlans: [4097] };
const SUSPECT: StartSuspect = { instanceId: 'i-1', before: undefined, failures: [FAILURE] };
const PASSED: StartTrial = { container: 'started', leftovers: [], runningTasks: 0 };
const BLOCKED = { ...PASSED, leftovers: [4097] };

describe('the verdict on a machine with failed starts', () => {
  const proven = judgeStartSuspect(SUSPECT, BLOCKED, 2);

  it('blames only an interface that blocks a network of the failed task', () => {
    assert.equal(proven.finding, 'vxlan');
    assert.equal(judgeStartSuspect(SUSPECT, { ...PASSED, leftovers: [7] }, 2).finding, 'elsewhere');
  });

  it('neither begins, confirms nor ends a fault without a result', () => {
    for (const trial of [undefined, { ...PASSED, container: 'unknown' } as const]) {
      assert.equal(judgeStartSuspect(SUSPECT, trial, 2).finding, 'unknown');
      assert.deepEqual(judgeStartSuspect({ ...SUSPECT, before: proven }, trial, 3), proven);
    }
  });

  it('lasts when Swarm sends no more tasks there', () => {
    assert.deepEqual(judgeStartSuspect({ ...SUSPECT, before: proven, failures: [] }, BLOCKED, 3), {
      ...proven,
      triedAt: 3,
    });
  });

  it('ignores the failures before a cure', () => {
    const cured = { ...SUSPECT, before: judgeStartSuspect({ ...SUSPECT, before: proven }, PASSED, 3) };
    assert.equal(needsStartTrial(cured, 4), false);
    assert.equal(judgeStartSuspect(cured, undefined, 4).finding, 'none');
  });
});

describe('the verdict on a machine whose task runs while its URL is dead', () => {
  const HOUR = 3_600_000;
  const SERVING: StartSuspect = { instanceId: 'i-1', before: undefined, failures: [], deadSites: ['front'] };

  it('blames the app if the test passes or has no result, and repeats the test only after minutes', () => {
    const passed = judgeStartSuspect(SERVING, PASSED, HOUR);
    assert.deepEqual([passed.finding, passed.services], ['none', []]);
    assert.equal(judgeStartSuspect(SERVING, undefined, HOUR).finding, 'none');
    assert.equal(needsStartTrial({ ...SERVING, before: passed }, HOUR + 60_000), false);
    assert.equal(needsStartTrial({ ...SERVING, before: passed }, 2 * HOUR), true);
  });

  it('blames the machine for that URL if Docker hangs', () => {
    const { finding, services } = judgeStartSuspect(SERVING, { ...PASSED, container: 'hangs' }, HOUR);
    assert.deepEqual([finding, services], ['hang', ['front']]);
  });

  it('tests the machine again at once if its monitor finds Docker silent', () => {
    const monitors = [{ instanceId: 'i-1', name: 'i-1', findings: [{ kind: 'silent-engine' as const }] }];
    const [before] = withSilentEngines([judgeStartSuspect(SERVING, PASSED, HOUR)], monitors, HOUR);
    assert.equal(needsStartTrial({ ...SERVING, before }, HOUR + 60_000), true);
  });
});
