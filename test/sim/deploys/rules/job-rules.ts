import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import type { Command } from '../command.ts';
import { withoutDigest } from '../model/stack-deploy.ts';
import type { Project } from '../people/project.ts';
import type { World } from '../world.ts';
import { scheduleOf } from './serving.ts';
import type { TargetRules } from './target-rules.ts';

/** The image and the schedule of each cron job, by the name of its service. */
type CronJobs = ReadonlyMap<string, string>;

interface JobDeployment {
  readonly command: Command;
  readonly written: CronJobs;
  /** The jobs that the stack had when the deployment began. */
  readonly before: CronJobs;
}

const ABSENT = 'absent';

const describeJob = (image = '', schedule = 'no time') => `${withoutDigest(image)} at ${schedule}`;

function jobsInFiles(stack: string, { services }: Project): CronJobs {
  const jobs = services.filter(({ schedule }) => schedule !== undefined);
  return new Map(jobs.map(({ name, image, schedule }) => [`${stack}_${name}`, describeJob(image, schedule)]));
}

/** The states in which a deployment may have left a job. Only `--prune` removes a job that the files no longer have. */
function listRightStates({ command, written, before }: JobDeployment, name: string): readonly string[] {
  const unpruned = written.get(name) ?? before.get(name) ?? ABSENT;
  if (written.has(name) || !command.words.includes('--prune')) return [unpruned];
  return command.exit === 0 ? [ABSENT] : [ABSENT, unpruned];
}

/** Compares the cron jobs of the model with people's files. `undoes-its-own` judges those of `deploy`. */
export class JobRules {
  readonly #world: World;
  readonly #targets: TargetRules;
  /** The services that anybody's files have given a schedule. A faulty command could drop the label. */
  readonly #names = new Set<string>();
  readonly #deployments = new Map<Project | undefined, JobDeployment>();

  constructor(world: World, targets: TargetRules) {
    this.#world = world;
    this.#targets = targets;
    world.on('begin', (command) => this.#noteFiles(command));
    // The model has no controller that starts the scheduled runs, so each task of a job comes from a command.
    world.swarm.on('start', (_, { name }) => {
      world.findings.check('unscheduled-run', !this.#names.has(name.replace(/-once-.*/, '')), `${name} starts`);
    });
  }

  /** Judges a deployment or a rollback that has exited with 0, and that no other command has overtaken. */
  checkResult(command: Command): void {
    const { findings } = this.#world;
    const { stack, words, checkout } = command;
    // A deployment that finds nothing to change has begun no release.
    this.#noteFiles(command);
    const deployment = this.#deployments.get(checkout?.project ?? this.#targets.targetOf(command)?.project);
    if (deployment === undefined) return;
    const present = this.#presentJobs(stack);
    for (const name of new Set([...deployment.written.keys(), ...deployment.before.keys(), ...present.keys()])) {
      const found = present.get(name) ?? ABSENT;
      const right = listRightStates(deployment, name);
      const what = `after \`${words.join(' ')}\`, ${name} is ${found}, and should be ${right.join(' or ')}`;
      findings.check('jobs-as-written', right.includes(found), what);
      findings.count(`cron jobs checked after \`${words[0]}\``);
    }
  }

  #noteFiles(command: Command): void {
    const { stack, checkout } = command;
    if (checkout === undefined || this.#deployments.has(checkout.project)) return;
    const written = jobsInFiles(stack, checkout.project);
    for (const name of written.keys()) this.#names.add(name);
    this.#deployments.set(checkout.project, { command, written, before: this.#presentJobs(stack) });
  }

  #presentJobs(stack: string): CronJobs {
    const jobs = this.#world.swarm.servicesOf(stack).filter(({ name }) => this.#names.has(name));
    return new Map(jobs.map(({ name, spec }) => [name, describeJob(imageOf(spec), scheduleOf(spec))]));
  }
}
