import assert from 'node:assert/strict';
import type { Clock } from '../../../lib/base/clock.ts';
import { OperateError } from '../../../lib/operate/errors.ts';
import { surveyStack, withImages } from '../../../lib/services/build/survey.ts';
import type { Bundle } from '../../../lib/services/compose/bundle.ts';
import { copyOutOf, foldersNamed, withFolders } from '../../../lib/services/disks/keep/folders.ts';
import { refuseOtherData } from '../../../lib/services/disks/keep/other-data.ts';
import { planKeep } from '../../../lib/services/disks/keep/plan-keep.ts';
import { rewriteServices } from '../../../lib/services/disks/keep/rewrite.ts';
import type { StackPlanInput } from '../../../lib/services/model/plan-input.ts';
import type { StackPlan } from '../../../lib/services/model/stack-plan.ts';
import { nextRelease } from '../../../lib/services/plan/next-release.ts';
import { planStack } from '../../../lib/services/plan/plan-stack.ts';
import { planReturn } from '../../../lib/services/plan/rollback/plan-return.ts';
import { readTarget } from '../../../lib/services/plan/rollback/target.ts';
import { hasVolumes } from '../../../lib/services/project/check-volume-labels.ts';
import { bundleStack } from '../../../lib/services/project/read-stack.ts';
import { applyPlan } from '../../../lib/services/release/write-plan.ts';
import { lookIntoTasks } from '../../../lib/services/swarm/look.ts';
import { beginRelease, endRelease, readKnown } from '../../../lib/services/swarm/manager.ts';
import type { ManagerSession } from '../../../lib/services/swarm/session.ts';
import { readUsers } from '../../../lib/services/swarm/volume-users.ts';
import { lookAgain } from '../../../lib/services/verdict/second-look.ts';
import { SpecError } from '../../../lib/spec/error.ts';
import type { InputChoices } from '../../lib/services/plan-input.ts';
import { inputWith } from '../../lib/services/plan-input.ts';
import { isInside, mountFor, pathsIn, read } from './model/container.ts';
import { builtImage } from './model/images.ts';
import { lookOf } from './model/look.ts';
import type { Manager } from './model/manager.ts';
import { NAMESPACE, withDigest } from './model/stack-deploy.ts';
import type { Swarm } from './model/swarm.ts';
import { type Clone, laptopWith } from './people/laptop.ts';
import type { Project } from './people/project.ts';
import type { Command, Seams } from './seams.ts';

/** What a person types, and where. */
export interface Deployment {
  stack: string;
  /** The command has the stack's name. Otherwise the folder has it. */
  isNamed: boolean;
  readonly project: Project;
  readonly clone: Clone;
  readonly prune: boolean;
  readonly skip: string[];
}

export interface Refusal {
  /** Empty if it is about none. */
  readonly service: string;
  readonly text: string;
}

/** A command was refused if it has refusals. */
export interface Outcome {
  readonly refusals: readonly Refusal[];
  readonly warnings: readonly string[];
}

const REPOSITORY = 'ecr.test/demo';
const CLOCK: Clock = { now: () => 0, monotonic: () => 0, sleep: () => Promise.reject(new Error('nothing may wait')) };

/** The product's commands, with the same steps as in `lib/services/deploy.ts`. */
export class Commands {
  readonly #swarm: Swarm;
  readonly #seams: Seams;
  readonly #session: ManagerSession;

  constructor(swarm: Swarm, manager: Manager, seams: Seams) {
    this.#swarm = swarm;
    this.#seams = seams;
    const answer = seams.answer?.(manager.answer) ?? manager.answer;
    this.#session = {
      ask: async (request, schema) => schema.parse(JSON.parse(JSON.stringify(answer(request)))),
      reconnect: async () => undefined,
    };
  }

  deploy(deployment: Deployment): Promise<Outcome> {
    return this.#run(async () => {
      const { prune, skip } = deployment;
      const files = await this.#read(deployment);
      const volumes = hasVolumes(files.tree) ? this.#swarm.facts() : undefined;
      const input = this.#input('deploy', { prune, skip, volumes });
      const bundle = await this.#build(files, deployment, input);
      const plan = await planStack(this.#session, bundle, input);
      const warnings = await this.#apply(plan);
      if (input.intent.isBeforeBuild) return warnings;
      return [...warnings, ...(await lookAgain(this.#session, { input, bundle, plan }))];
    });
  }

  rollBack(stack: string, skip: readonly string[]): Promise<Outcome> {
    return this.#run(async () => {
      const target = await readTarget(this.#session, { stack });
      const input = this.#input('rollback', { prune: true, skip, volumes: this.#swarm.facts() });
      return await this.#apply(await planReturn(this.#session, target, { input }), target.holder.number);
    });
  }

  /** `volumes keep`. The model makes the copies. The person says no to a plan that would end other data. */
  keep(operands: readonly string[]): Promise<Outcome> {
    return this.#run(async () => {
      const swarm = this.#swarm;
      const [users, facts] = [await readUsers(this.#session), swarm.facts()];
      const folders = foldersNamed(operands, users);
      const { look = lookOf(swarm) } = this.#options('keep', { prune: false });
      const copy = folders && (await copyOutOf(folders, users, { facts, look, skip: [] }));
      const [volume = ''] = folders?.volumes.values() ?? operands;
      const mounted = users.map((user) => withFolders(user, folders));
      const plan = planKeep({ volume, from: copy?.machine }, mounted, facts);
      const seen = await lookIntoTasks(look, new Map(plan.users.map((user) => [user.name, user])));
      refuseOtherData({ ...plan, folders, seen }, []);
      const container = swarm.services.get(folders?.service ?? '')?.containers[0];
      for (const fresh of plan.fresh) {
        const { files } = swarm.diskFor(fresh);
        const folder = copy?.folders[fresh.volume];
        const local = swarm.volumeOn(fresh.from?.instanceId ?? '', fresh.volume);
        if (folder === undefined || container === undefined) {
          for (const [file, writes] of local?.files ?? []) files.set(file, new Set(writes));
          continue;
        }
        for (const path of pathsIn(mountFor(container, folder)).filter((one) => isInside(folder, one))) {
          files.set(path.slice(folder.length), new Set(read(container, path)));
        }
      }
      await rewriteServices(this.#session, { ...plan, folders, seen }, CLOCK);
      return [];
    });
  }

  async #read({ stack, isNamed, project, clone }: Deployment): Promise<Bundle> {
    const local = { ...laptopWith(project, clone, isNamed ? 'shop' : stack), stack: isNamed ? stack : undefined };
    let bundle = await bundleStack(local);
    if (bundle.results.needsSwarm === true) {
      const { services } = await readKnown(this.#session);
      bundle = await bundleStack({ ...local, running: services.filter(({ labels }) => labels[NAMESPACE] === stack) });
    }
    return this.#seams.bundle?.(bundle) ?? bundle;
  }

  async #build(bundle: Bundle, { stack, project }: Deployment, input: StackPlanInput): Promise<Bundle> {
    const { builds } = bundle.results;
    if (builds === undefined) return bundle;
    const { needs } = await surveyStack(this.#session, bundle, {
      input,
      builds,
      mode: 'missing',
      uri: REPOSITORY,
    });
    const nameFor = (service: string) =>
      withDigest(`${REPOSITORY}:${stack}_${service}`, JSON.stringify(project.sources));
    for (const { service } of needs) this.#swarm.built.set(nameFor(service), builtImage(project.sources));
    return withImages(bundle, new Map(needs.map(({ service }) => [service, nameFor(service)])));
  }

  /** A seam that takes `look` away gets a plan that asks no engine, like the one before a build. */
  #input(command: 'deploy' | 'rollback', given: InputChoices): StackPlanInput {
    const choices = this.#options(command, given);
    return inputWith({ ...choices, command, isBeforeBuild: choices.look === undefined });
  }

  #options(command: Command, given: InputChoices): InputChoices {
    const real = { ...given, look: lookOf(this.#swarm), readVolumes: async () => this.#swarm.facts() };
    return this.#seams.options?.(real, command) ?? real;
  }

  /** @returns the warnings */
  async #apply(real: StackPlan, from?: number): Promise<readonly string[]> {
    const plan = this.#seams.plan?.(real) ?? real;
    const options = { clock: CLOCK, signal: new AbortController().signal, waiting: () => undefined };
    const release = nextRelease(plan.before, { id: '', by: '', from, changes: plan.changes, migrations: [] });
    if (release === undefined) return plan.warnings;
    assert.ok(await beginRelease(this.#session, release, false));
    await applyPlan(this.#session, { plan, planRest: async () => plan }, options);
    await endRelease(this.#session, release, 'good');
    return plan.warnings;
  }

  async #run(command: () => Promise<readonly string[]>): Promise<Outcome> {
    try {
      return { refusals: [], warnings: await command() };
    } catch (error) {
      const { refusal = (text: string) => text } = this.#seams;
      return { refusals: refusalsIn(error).map((one) => ({ ...one, text: refusal(one.text) })), warnings: [] };
    }
  }
}

function refusalsIn(error: unknown): readonly Refusal[] {
  if (error instanceof OperateError) return [{ service: '', text: error.message }];
  if (!(error instanceof SpecError)) throw error;
  return error.problems.map(({ path, value, found, remedy }) => ({
    service: /^services\.([\w-]+)/.exec(path)?.[1] ?? '',
    text: `${value === undefined ? '' : `${value} `}${found}. Use ${remedy}.`,
  }));
}
