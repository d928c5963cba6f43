import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOUR, MINUTE } from '../../../../lib/base/time.ts';
import type { EndedTaskEntry } from '../../../../lib/cluster/services/interrupted.ts';
import {
  type EndedTask,
  listUndecidedTasks,
  planInterruptedRestarts,
  type TaskEndVerdict,
} from '../../../../lib/controller/registration/interrupted.ts';

const TASK: EndedTask = { id: 't1', service: 'api', nodeId: 'n1', cure: 'force', noticedAt: 0 };

interface Check {
  readonly verdict?: TaskEndVerdict;
  readonly cure?: EndedTask['cure'];
  readonly mayAct?: boolean;
  readonly after?: number;
}

/** Plays checks that are a minute apart. Returns whether each has ordered a restart, and the last entries. */
function play(...checks: readonly Check[]) {
  let entries: readonly EndedTaskEntry[] = [];
  let now = 0;
  const ordered = checks.map(({ verdict, cure = 'force', mayAct = true, after = MINUTE }) => {
    now += after;
    const verdicts = new Map(verdict && [[TASK.id, verdict]]);
    const plan = planInterruptedRestarts(entries, { ended: [{ ...TASK, cure }], verdicts, mayAct, now });
    entries = plan.entries;
    return plan.restarts.length > 0;
  });
  return { ordered, entries, now };
}

const INTERRUPTED = { verdict: 'interrupted' } as const;

describe('a task that has exited with 0', () => {
  it('restarts as soon as its machine has answered, its release is over, and the controller may act', () => {
    const waits = [{}, { ...INTERRUPTED, cure: 'wait' }, { ...INTERRUPTED, mayAct: false }] as const;
    assert.deepEqual(play(...waits, INTERRUPTED).ordered, [false, false, false, true]);
  });

  it('gets the order again while a manager lists it, and keeps the time of the first order', () => {
    const { ordered, entries } = play(INTERRUPTED, INTERRUPTED);
    assert.deepEqual([ordered, entries[0]?.restartedAt], [[true, true], MINUTE]);
  });

  for (const verdict of ['finished', 'old', 'has-data'] as const) {
    it(`never restarts after the verdict ${verdict}, and its machine is not asked again`, () => {
      const { ordered, entries, now } = play({ verdict }, {}, INTERRUPTED);
      assert.deepEqual([ordered, listUndecidedTasks(entries, { ended: [TASK], now })], [[false, false, false], []]);
    });
  }

  it('gets 0 replicas only if a leader may repeat it, and if its first verdict was that it has finished', () => {
    const isScaled = (verdict: TaskEndVerdict, mayRepeat: boolean) => {
      const { entries, now } = play({ verdict }, { verdict: 'finished' });
      const seen = { ended: [{ ...TASK, mayRepeat }], verdicts: new Map(), mayAct: true, now };
      return planInterruptedRestarts(entries, seen).finished.length > 0;
    };
    assert.deepEqual([isScaled('finished', true), isScaled('finished', false)], [true, false]);
    for (const verdict of ['unhealthy', 'old', 'has-data'] as const) assert.equal(isScaled(verdict, true), false);
  });

  it("doesn't restart if its machine stays silent for an hour, and then claims a shutdown", () => {
    assert.deepEqual(play({}, { ...INTERRUPTED, after: HOUR }).ordered, [false, false]);
  });
});
