import assert from 'node:assert/strict';
import { powerCut } from '../../../lab/region/ec2/lifecycle.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { withGroup } from '../changes.ts';
import type { Overrides } from '../overrides.ts';
import { run, runScenario, type Scenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { viaLeader } from '../stories/story.ts';
import type { World } from '../world.ts';
import { clockTime, MINUTE } from './calendar.ts';
import { deployJob, type Job, loseRecord, pause, watchJobs } from './people.ts';

/** What people do with jobs, and the time that passes. A story begins at 12:03:30 UTC. */
export class Office {
  readonly world: World;
  #calmSince: number;

  constructor(world: World) {
    this.world = world;
    this.#calmSince = world.clock.now();
  }

  deploy(...jobs: readonly Job[]): void {
    for (const job of jobs) void deployJob(this.world, job);
  }

  remove(service: string): void {
    void this.world.fleet.swarm.removeService(viaLeader(this.world), service);
  }

  /** Lets time pass in which each run must start and end in time. @param time such as `12:05:30`, in UTC */
  async until(time: string): Promise<void> {
    await watchJobs(this.world, this.#left(time) / MINUTE, this.#calmSince);
  }

  /** Lets time pass in which the controller can't act. */
  async untilBlind(time: string): Promise<void> {
    await run(this.world, this.#left(time));
    this.#calmSince = this.world.clock.now();
  }

  #left(time: string): number {
    const now = this.world.clock.now();
    return Date.parse(`${new Date(now).toISOString().slice(0, 10)}T${time}Z`) - now;
  }
}

interface Expected {
  /** The due times that have run, such as `report 12:05`. */
  readonly runs: readonly string[];
  /** @default none */
  readonly messages?: readonly string[];
}

/** A course of events with exactly these runs and messages. */
export function jobStory(
  expected: Expected,
  play: (office: Office) => Promise<void>,
  { spec = specOf(1, 0), ...own }: Overrides & { readonly spec?: ClusterSpec } = {},
): Scenario {
  const whole = async (world: World) => {
    const office = new Office(world);
    await office.until(`${clockTime(world.clock.now() - world.now() + 3 * MINUTE)}:30`);
    await play(office);
    if (world.violations.length > 0) return;
    const { ledger, news } = world.jobs;
    const runs = ledger.runs.filter(({ execution }) => execution).map(({ job, due }) => `${job} ${clockTime(due)}`);
    if (runs.join() !== expected.runs.join()) world.report('expected-runs', runs.join(', '));
    if (news.messages.join() !== (expected.messages ?? []).join())
      world.report('expected-messages', news.messages.join('; '));
  };
  return (seed, overrides) => runScenario(seed, { ...own, ...overrides, checksServices: true }, whole, spec);
}

export const REPORT: Job = { name: 'report', expression: '*/5 * * * *', work: { lasts: 10_000, exitCode: 0 } };

/** People deploy while a job runs, with a shorter time limit. Then they give it another schedule. */
export const deploysInBetween = jobStory({ runs: ['report 12:05', 'report 12:11'] }, async (office) => {
  office.deploy({ ...REPORT, work: { lasts: 3 * MINUTE, exitCode: 0 } });
  await office.until('12:06:30');
  office.deploy({ ...REPORT, limit: 30_000 });
  await office.until('12:09:30');
  office.deploy({ ...REPORT, expression: '1-59/2 * * * *' });
  await office.until('12:12:45');
});

/** A job that is due every other minute hangs. Its time limit is five minutes. */
export const hangs = jobStory(
  { runs: ['report 12:04', 'report 12:10'], messages: ['Job Missed: report skipped', 'Job Failed: report timed-out'] },
  async (office) => {
    office.deploy({ ...REPORT, expression: '*/2 * * * *', work: { lasts: Infinity, exitCode: 0 }, limit: 5 * MINUTE });
    await office.until('12:14:00');
  },
);

/** Two jobs fail each time, and one of them opts out of messages. */
export const fails = jobStory(
  { runs: ['preview 12:04', 'report 12:05', 'report 12:10'], messages: ['Job Failed: report failed'] },
  async (office) => {
    const failing = { ...REPORT, work: { lasts: 1_000, exitCode: 3 } };
    office.deploy(failing, { ...failing, name: 'preview', expression: '*/2 * * * *', notifies: false });
    await office.until('12:05:30');
    office.remove('preview');
    await office.until('12:13:00');
  },
);

/** The controller is paused for three due times. Only the newest is made up. */
export const pauses = jobStory({ runs: ['report 12:15'], messages: ['Job Missed: report missed'] }, async (office) => {
  office.deploy(REPORT);
  await office.until('12:04:30');
  await pause(office.world, true);
  await office.untilBlind('12:17:30');
  await pause(office.world, false);
  await office.until('12:19:45');
});

/** Right after a run, the table loses its record. A person removes the next run before the controller has seen it. */
export const forgets = jobStory({ runs: ['report 12:05', 'report 12:10'] }, async (office) => {
  office.deploy(REPORT);
  await office.until('12:05:45');
  await loseRecord(office.world);
  await office.until('12:10:45');
  office.remove('report-202601051210');
  await office.until('12:13:00');
});

/** The network cuts off the machine of a run that hangs, until after its time limit. */
export const isCutOff = jobStory(
  { runs: ['report 12:04'], messages: ['Job Failed: report lost', 'Job Missed: report skipped'] },
  async (office) => {
    const { fleet, jobs } = office.world;
    office.deploy({ ...REPORT, expression: '* * * * *', work: { lasts: Infinity, exitCode: 0 }, limit: MINUTE });
    await office.until('12:05:20');
    fleet.faults.partition([jobs.ledger.runs.flatMap(({ execution }) => execution?.engine.instanceId ?? [])]);
    await office.untilBlind('12:07:00');
  },
  { spec: specOf(3, 0) },
);

/** The machine of a run dies, and EC2 has no capacity for its successor. The job must run again within four minutes. */
export function losesMachine(group: 'managers' | 'workers'): Scenario {
  const play = async (world: World) => {
    const { clock, jobs, region, truth, weather } = world;
    const listMachinesOfRuns = () => jobs.ledger.runs.flatMap(({ execution }) => execution?.engine.instanceId ?? []);
    const findVictim = () =>
      truth.live().find(({ id, tags }) => id === listMachinesOfRuns().at(-1) && tags.get(TAG.group) === group);
    void deployJob(world, { ...REPORT, expression: '* * * * *', work: { lasts: 30_000, exitCode: 0 } });
    await clock.run(() => findVictim() !== undefined, 20 * MINUTE);
    const { length: before } = listMachinesOfRuns();
    weather.launchRefusal = 'InsufficientInstanceCapacity';
    void powerCut(region.internals.ec2, findVictim() ?? assert.fail(`no run has started on the ${group}`));
    assert.ok(await clock.run(() => listMachinesOfRuns().length > before, 4 * MINUTE), 'the job has not run again');
  };
  const spec = group === 'workers' ? withGroup(specOf(3, 2), 'managers', { workloads: false }) : specOf(3, 0);
  return (seed, overrides) => runScenario(seed, { ...overrides, checksServices: true }, play, spec);
}

/** The managers lose each other for some milliseconds, just after one of them has noted its attempt to start a run. */
export function losesLeader(duration: number, expected: Expected): Scenario {
  const play = async (office: Office) => {
    const { world } = office;
    const { faults, machines } = world.fleet;
    office.deploy({ ...REPORT, expression: '* * * * *', work: { lasts: 1_000, exitCode: 0 } });
    await world.clock.run(() => [...machines.values()].some(({ triedRuns }) => triedRuns.size > 0), 2 * MINUTE);
    faults.partition([...machines.keys()].map((id) => [id]));
    await run(world, duration);
    faults.partition([]);
    await office.untilBlind('12:09:55');
  };
  return jobStory(expected, play, { spec: specOf(3, 0) });
}

/** The machine of the manager that is to start the first run of a job dies, just before or just after that start. */
export function losesStarter(when: 'before' | 'after', expected: Expected): Scenario {
  return (seed, overrides) => {
    let kill: ((instanceId: string) => Promise<void>) | undefined;
    const play = async (office: Office) => {
      const { region, truth } = office.world;
      kill = (instanceId) => powerCut(region.internals.ec2, truth.instance(instanceId) ?? assert.fail());
      office.deploy({ ...REPORT, expression: '* * * * *', work: { lasts: 1_000, exitCode: 0 } });
      await office.untilBlind('12:09:55');
    };
    const jobs: Overrides['jobs'] = (real) => ({
      ...real,
      async send(batch) {
        const once = kill;
        kill = undefined;
        if (when === 'before') void once?.(batch.instanceId);
        const result = await real.send(batch);
        if (when === 'after') void once?.(batch.instanceId);
        return result;
      },
    });
    return jobStory(expected, play, { spec: specOf(3, 0), jobs })(seed, overrides);
  };
}

export const withoutJobs = jobStory({ runs: [] }, (office) => office.until('12:04:30'));

/** `30 2 * * *` in Berlin, from 00:25 until 01:35 UTC. The clocks change at 01:00. */
function night(day: string, due: string): Scenario {
  const play = async (office: Office) => {
    office.deploy({ ...REPORT, expression: '30 2 * * *' });
    await office.until('01:35:00');
  };
  return jobStory({ runs: [`report ${due}`] }, play, { startsAt: Date.parse(`${day}T00:22Z`) });
}

export const clocksGoForward = night('2026-03-29', '01:00');
export const clocksGoBack = night('2026-10-25', '00:30');
