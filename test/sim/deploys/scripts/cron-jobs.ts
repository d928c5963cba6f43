import { createDice, type Dice } from '../../dice.ts';
import { oneOf } from '../people/project.ts';
import { type Script, scriptOf } from './script.ts';
import { JOB_NAMES, type JobSchedules, type Version } from './shop.ts';

const SCHEDULES = ['* * * * *', '0 * * * *', '30 2 * * *'];

/** Adds a job, removes a job, or chooses a job's schedule again. */
function editJobs(dice: Dice, jobs: JobSchedules): JobSchedules {
  const name = oneOf(dice, JOB_NAMES);
  const removes = jobs[name] !== undefined && dice.chance(0.4);
  return { ...jobs, [name]: removes ? undefined : oneOf(dice, SCHEDULES) };
}

/** The releases of a seed, whose commits also edit cron jobs. Some deployments change nothing but a job. */
export function scriptWithCronJobs(seed: number): Script {
  const dice = createDice(seed, 3);
  const script = scriptOf(seed);
  let version: Version = { number: 1 };
  const steps = script.steps.flatMap((step) => {
    if (step.version === undefined) return step;
    version = { ...step.version, jobs: editJobs(dice, version.jobs ?? {}) };
    const edited = { ...step, version };
    if (version.flaw !== undefined || step.fault !== undefined || dice.chance(0.5)) return edited;
    version = { ...version, jobs: editJobs(dice, version.jobs ?? {}) };
    return [edited, { line: oneOf(dice, ['deploy shop', 'deploy shop --prune']), version }];
  });
  return { ...script, steps };
}
