import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Overrides } from '../overrides.ts';
import type { Scenario } from '../planted/scenario.ts';
import { withWorkers } from '../spec.ts';
import { MINUTE, WRONG } from './calendar.ts';
import {
  clocksGoBack,
  clocksGoForward,
  deploysInBetween,
  fails,
  forgets,
  hangs,
  isCutOff,
  jobStory,
  losesLeader,
  losesMachine,
  losesStarter,
  pauses,
  REPORT,
} from './stories.ts';

const holds = async (story: Scenario, overrides: Overrides = {}) => assert.deepEqual(await story(1, overrides), []);

describe('a job on a schedule', () => {
  it('is neither started nor ended by a deployment', () => holds(deploysInBetween));
  it('is skipped while it hangs, and ended at its time limit', () => holds(hangs));
  it('causes one message, although it fails again', () => holds(fails));
  it('makes up only its newest run after a pause', () => holds(pauses));
  it('runs once, although the table or the Swarm forgets the run', () => holds(forgets));
  it('does not overlap with a run behind a cut network', () => holds(isCutOff));
  it('continues after the end of a manager that gets no new machine', () => holds(losesMachine('managers')));
  it('continues after the end of a worker that gets no new machine', () => holds(losesMachine('workers')));
  it('runs once in the night in which the clocks go forward', () => holds(clocksGoForward));
  it('runs once in the night in which the clocks go back', () => holds(clocksGoBack));

  const EACH_MINUTE = [4, 5, 6, 7, 8, 9].map((minute) => `report 12:0${minute}`);
  it('runs although an election begins just before its start', () => holds(losesLeader(20_000, { runs: EACH_MINUTE })));
  it('misses only one run if the Swarm is silent for longer', () =>
    holds(losesLeader(70_000, { runs: EACH_MINUTE.slice(1), messages: ['Job Missed: report missed'] })));
  it('misses only one run if the manager dies that is to start it', () =>
    holds(losesStarter('before', { runs: EACH_MINUTE.slice(1), messages: ['Job Missed: report missed'] })));
  it('misses no run if that manager dies just after the start', () =>
    holds(losesStarter('after', { runs: EACH_MINUTE })));

  it('causes one message if its schedule is wrong, and no further call once it is removed', () =>
    holds(
      jobStory({ runs: ['report 12:10'], messages: ['Job Missed: report invalid'] }, async (office) => {
        const { world } = office;
        office.deploy({ ...REPORT, expression: WRONG });
        await office.until('12:08:30');
        office.deploy(REPORT);
        await office.until('12:11:30');
        office.remove('report');
        await office.until('12:14:30');
        const { calls } = world.jobs;
        await office.until('12:17:30');
        assert.equal(world.jobs.calls, calls);
        assert.deepEqual(world.fleet.swarm.services(), []);
      }),
    ));

  it('causes a message if it fails while no manager lists the jobs, although it is removed minutes later', () => {
    let isBlind = false;
    const jobs: Overrides['jobs'] = (real) => ({
      ...real,
      list: async (via, signal) => (isBlind ? { seen: false, reason: 'no answer' } : await real.list(via, signal)),
    });
    const expected = { runs: ['preview 12:05', 'report 12:05'], messages: ['Job Failed: report failed'] };
    const story = jobStory(expected, async (office) => {
      const failing = { ...REPORT, work: { lasts: 30_000, exitCode: 3 } };
      office.deploy(failing, { ...failing, name: 'preview', notifies: false });
      await office.until('12:05:20');
      isBlind = true;
      await office.untilBlind('12:09:45');
      for (const name of ['report', 'preview']) office.remove(name);
      await office.untilBlind('12:10:30');
      isBlind = false;
      await office.until('12:12:30');
    });
    return holds(story, { jobs });
  });

  it('keeps no repair waiting, although its start never ends', () => {
    let isSent = false;
    const jobs: Overrides['jobs'] = (real) => ({
      ...real,
      send() {
        isSent = true;
        return new Promise(() => {});
      },
    });
    const story = jobStory({ runs: [] }, async (office) => {
      const { world } = office;
      office.deploy(REPORT);
      assert.ok(await world.clock.run(() => isSent, 3 * MINUTE));
      const { launches } = world.invariants;
      await world.commit((spec) => withWorkers(spec, 1));
      assert.ok(await world.clock.run(() => world.invariants.launches > launches, 5_000));
      assert.ok(await world.clock.run(() => world.truth.flaws().length === 0, 2 * MINUTE));
    });
    return holds(story, { jobs });
  });
});
