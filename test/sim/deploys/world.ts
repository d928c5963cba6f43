import { SHARED_LABEL } from '../../../lib/base/names.ts';
import { textAt } from '../../lib/services/json-paths.ts';
import type { Dice } from '../dice.ts';
import { Commands, type Deployment, type Outcome } from './commands.ts';
import type { Excusing } from './excuses.ts';
import { Ledger } from './ledger.ts';
import { mountFor } from './model/container.ts';
import { Manager } from './model/manager.ts';
import { type Service, Swarm } from './model/swarm.ts';
import { type Project, textOf } from './people/project.ts';
import type { Seams } from './seams.ts';

/** The first four are the one rule. The others keep the guards from being a nuisance. */
export type Rule =
  | 'lost-write'
  | 'second-writer'
  | 'second-task'
  | 'other-project'
  | 'unchanged'
  | 'false-alarm'
  | 'remedy';

/** Ends a seed. */
export class Violation extends Error {
  readonly rule: Rule;
  constructor(rule: Rule, what: string) {
    super(what);
    this.rule = rule;
  }
}

export interface Stack {
  readonly name: string;
  readonly isNamed: boolean;
  /** The files of its deployments, the newest first. */
  readonly history: readonly [Project, ...Project[]];
  /** It doesn't run its newest files. */
  isRolledBack: boolean;
  /** An older release has deployed it first. */
  readonly isOld: boolean;
}

/** The state of one seed. It runs commands, and checks the rule after each. */
export class World {
  readonly swarm = new Swarm();
  readonly manager = new Manager(this.swarm);
  readonly ledger = new Ledger(this.swarm);
  readonly stacks = new Map<string, Stack>();
  readonly timeline: string[] = [];
  readonly counts = new Map<string, number>();
  readonly dice: Dice;
  readonly #commands: Commands;
  /** The disks that two stacks write to with an excuse. */
  #shared: readonly string[] = [];

  constructor(dice: Dice, seams: Seams) {
    this.dice = dice;
    this.#commands = new Commands(this.swarm, this.manager, seams);
  }

  readonly mountsSources = (service: Service): boolean => {
    const stack = this.stacks.get(service.stack);
    const entry = stack?.history[0].services.find(({ name }) => `${service.stack}_${name}` === service.name);
    return !stack?.isRolledBack && entry?.mounts.some(({ source }) => source === '.') === true;
  };

  count(what: string, more = 1): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + more);
  }

  /** @param release @default the product */
  async deploy(deployment: Deployment, release?: Seams): Promise<Outcome> {
    const { stack: name, isNamed, project, clone, prune, skip } = deployment;
    const words = [isNamed && name, prune && '--prune', ...skip.map((one) => `--skip ${one}`)].filter(Boolean);
    const sources = project.services.some(({ image }) => image === undefined) ? JSON.stringify(project.sources) : '';
    this.timeline.push(
      `  $ deploy ${words.join(' ')} # in ${isNamed ? 'shop' : name}, ${clone} clone of ${project.origin} ${sources}`,
      textOf(project).replaceAll(/^/gm, '      '),
    );
    const commands = release ? new Commands(this.swarm, this.manager, release) : this.#commands;
    const outcome = await commands.deploy(deployment);
    if (!this.#tell('deployments', outcome)) return outcome;
    const former = this.stacks.get(name);
    if (former !== undefined && former.history[0].origin !== project.origin) {
      throw new Violation('other-project', `${project.origin} has replaced ${former.history[0].origin} in ${name}`);
    }
    const history = [structuredClone(project), ...(former?.history ?? [])] as const;
    this.stacks.set(name, {
      name,
      isNamed,
      history,
      isRolledBack: false,
      isOld: former?.isOld ?? release !== undefined,
    });
    if (release !== undefined) this.#shared = this.ledger.rivals().map(({ disk }) => disk);
    this.#check({ command: 'deploy', skip, warnings: outcome.warnings });
    return outcome;
  }

  async rollBack(stack: Stack, skip: readonly string[]): Promise<Outcome> {
    this.timeline.push(`  $ rollback ${[stack.name, ...skip].join(' --skip ')}`);
    const outcome = await this.#commands.rollBack(stack.name, skip);
    if (!this.#tell('rollbacks', outcome)) return outcome;
    stack.isRolledBack = true;
    this.#check({ command: 'rollback', skip, warnings: outcome.warnings });
    return outcome;
  }

  async keep(operands: readonly string[]): Promise<Outcome> {
    this.timeline.push(`  $ volumes keep ${operands.join(' ')}`);
    const outcome = await this.#commands.keep(operands);
    if (this.#tell('keeps', outcome)) this.#check({ command: 'keep', skip: [], warnings: outcome.warnings });
    return outcome;
  }

  /** @returns whether the command has worked */
  #tell(kind: string, { refusals, warnings }: Outcome): boolean {
    this.timeline.push(...refusals.map(({ text }) => `    refused: ${text}`));
    this.timeline.push(...warnings.map((text) => `    warning: ${text}`));
    this.count(kind);
    if (refusals.length > 0) this.count(`${kind} refused`);
    if (warnings.length > 0) this.count(`${kind} warned`);
    return refusals.length === 0;
  }

  #check(excusing: Pick<Excusing, 'command' | 'skip' | 'warnings'>): void {
    for (const { name, containers } of this.swarm.servicesOf(null)) {
      const [{ id = '', hostname = '', machine = '', mounts = [] } = {}] = containers;
      const volumes = mounts.slice(0, -1).map(({ target, store }) => `${target}=${store.kind} ${store.name}`.trim());
      this.timeline.push(`    ${name}: ${[`${id} on ${machine} as ${hostname}`, ...volumes].join(', ')}`);
    }
    const filesOf = (stack: string) => this.stacks.get(stack)?.history[0];
    for (const { what, excuse } of this.ledger.losses({ ...excusing, filesOf, silent: this.swarm.silent })) {
      if (excuse === undefined) throw new Violation('lost-write', what);
      this.timeline.push(`    ${what}, after ${excuse}`);
      this.count(`losses excused by ${excuse}`);
    }
    for (const { service, disk, isShared } of this.swarm.overlaps.splice(0)) {
      if (!isShared) throw new Violation('second-task', `two tasks of ${service} write to ${disk} at once`);
      this.count('tasks that share a disk');
    }
    const rivals = this.ledger.rivals();
    for (const { disk, services } of rivals.filter((one) => !this.#shared.includes(one.disk))) {
      const asks = services.some(({ spec }) => textAt(spec, 'Labels', SHARED_LABEL.key) === SHARED_LABEL.value);
      const paths = services.flatMap(({ containers: [own] }) =>
        own === undefined
          ? []
          : own.image.data.map((file) => mountFor(own, file)).filter(({ store }) => store.name === disk),
      );
      const isExternal = [...this.stacks.values()].some(({ history }) =>
        history.some(({ volumes }) => Object.values(volumes).some((one) => one.external && one.name === disk)),
      );
      if (asks || (isExternal && new Set(paths.map(({ target }) => target)).size > 1)) continue;
      throw new Violation('second-writer', `${services.map(({ name }) => name).join(' and ')} write to ${disk}`);
    }
    this.#shared = rivals.map(({ disk }) => disk);
  }
}
