import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concernsDisks } from '../../../lib/controller/plan/action-table.ts';
import { variants } from '../../support/variants.ts';
import { CAPACITY_STORIES } from '../capacity/stories.ts';
import type { CrashPoint } from '../lambda.ts';
import { OUTAGE_STORIES } from '../outages/stories.ts';
import type { Overrides } from '../overrides.ts';
import type { World } from '../world.ts';
import { RESTORE_OF_MAJORITY, RESTORE_OF_ONE } from './restores.ts';
import { GROWTH, SHRINKING } from './sizes.ts';
import { type Story, scenarioOf } from './story.ts';
import { VOLUME_STORIES } from './volumes.ts';

const BEFORE = 'before' as const;

/** @returns the broken rules, and the numbers of the calls with which actions changed something */
async function play(story: Story, crash?: CrashPoint) {
  const writes: number[] = [];
  let acting = 0;
  const overrides: Overrides = {
    perform: (real) => async (action, context) => {
      // The repairs in the stories of volumes have their own crash points.
      if (VOLUME_STORIES.includes(story) && !concernsDisks(action)) return await real(action, context);
      acting += 1;
      const outcome = await real(action, context);
      acting -= 1;
      return outcome;
    },
  };
  const begins = ({ lambda, restores }: World) => {
    lambda.crashPoint = crash;
    const { before } = lambda.watch;
    lambda.watch.before = (...call) => {
      const number = before(...call);
      // What follows a restore is an ordinary repair, which has its own crash points.
      if (acting > 0 && !restores.isOver && !/^(Describe|Get|List)/.test(call[1])) writes.push(number);
      return number;
    };
  };
  return { violations: await scenarioOf(story, begins)(7, overrides), writes };
}

describe('when the function is killed around any write of an action', () => {
  for (const story of [
    RESTORE_OF_MAJORITY,
    RESTORE_OF_ONE,
    GROWTH,
    SHRINKING,
    ...VOLUME_STORIES,
    ...OUTAGE_STORIES,
    ...CAPACITY_STORIES,
  ]) {
    it(`the next invocation finishes the work: ${story.name}`, async () => {
      const { violations, writes } = await play(story);
      assert.deepEqual(violations, []);
      assert.ok(writes.length >= 3, `only ${writes.length} calls to interrupt`);
      // A crash before a write leaves what a crash after the last one leaves, unless both are under way at once.
      const moments: CrashPoint['when'][] = [
        'after',
        ...(VOLUME_STORIES.includes(story) ? variants(BEFORE) : [BEFORE]),
      ];
      for (const call of writes) {
        for (const when of moments) {
          assert.deepEqual((await play(story, { call, when })).violations, [], `killed ${when} call ${call}`);
        }
      }
    });
  }
});
