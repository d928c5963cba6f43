import { createDice, type Dice } from '../../dice.ts';
import { type Command, FAULTS, hasMetFault, type Refusal, refusalsOf, skipsIn, warningsOf } from '../command.ts';
import type { Swarm } from '../model/swarm.ts';
import { type Findings, Violation } from '../rules/findings.ts';
import type { Ledger } from '../rules/ledger.ts';
import type { Seams } from '../seams.ts';
import type { TypedCommand, World } from '../world.ts';
import type { Clone } from './laptop.ts';
import { oneOf, type Project } from './project.ts';

/** What a person types, and where. */
export interface Deployment {
  stack: string;
  /** The command has the stack's name. Otherwise the folder has it. */
  isNamed: boolean;
  readonly project: Project;
  readonly clone: Clone;
  readonly prune: boolean;
  readonly skip: string[];
  /** False gives the command `--no-rollback`. @default true */
  readonly undoes?: boolean;
}

export interface Stack {
  readonly name: string;
  readonly isNamed: boolean;
  /** The files of its deployments, the newest first. */
  readonly history: readonly [Project, ...Project[]];
  /** It doesn't run its newest files, because of a rollback or a command that was cut. */
  isBehind: boolean;
  /** An older release has deployed it first. */
  readonly isOld: boolean;
}

/** What a person reads. A command was refused if it has refusals. */
interface Reply {
  readonly refusals: readonly Refusal[];
  readonly warnings: readonly string[];
  /** The volumes that its last line offers to give up, so that a rollback can finish. */
  readonly offered: readonly string[];
  /** A fault has ended it, and the person has left it at that. */
  readonly isCut: boolean;
}

const FAULT_CHANCE = 0.25;
/** Longer than a stall and the start of a task. */
const SECONDS_AFTER_FAULT = 60;

const skipping = (volumes: readonly string[]) => volumes.flatMap((volume) => ['--skip', volume]);

/** People who type one command at a time, and remember what they have deployed. */
export class Team {
  readonly stacks = new Map<string, Stack>();
  readonly dice: Dice;
  readonly swarm: Swarm;
  readonly findings: Findings;
  readonly ledger: Ledger;
  readonly #world: World;
  readonly #luck: Dice;

  constructor(world: World, ledger: Ledger, seed: number) {
    this.#world = world;
    this.swarm = world.swarm;
    this.findings = world.findings;
    this.ledger = ledger;
    this.dice = createDice(seed, 1);
    this.#luck = createDice(seed, 2);
  }

  /** @param release an older one @default the product */
  async deploy(deployment: Deployment, release?: Seams): Promise<Reply> {
    const { stack: name, isNamed, clone, prune, skip, project, undoes } = deployment;
    const words = ['deploy', ...(isNamed ? [name] : []), ...(prune ? ['--prune'] : []), ...skipping(skip)];
    if (undoes === false) words.push('--no-rollback');
    const checkout = { project: structuredClone(project), clone, folder: isNamed ? 'shop' : name };
    const isOld = release !== undefined;
    const reply = await this.#run('deployments', { words, stack: name, checkout, isOld }, release);
    if (reply.refusals.length > 0) return reply;
    const former = this.stacks.get(name);
    const history = [checkout.project, ...(former?.history ?? [])] as const;
    const isBehind = reply.isCut || this.swarm.crashes !== undefined;
    this.stacks.set(name, { name, isNamed, history, isBehind, isOld: former?.isOld ?? isOld });
    return reply;
  }

  async rollBack(stack: Stack, skip: readonly string[]): Promise<Reply> {
    const reply = await this.#run('rollbacks', {
      words: ['rollback', stack.name, ...skipping(skip)],
      stack: stack.name,
    });
    if (reply.refusals.length === 0) stack.isBehind = true;
    return reply;
  }

  keep(operands: readonly string[]): Promise<Reply> {
    return this.#run('keeps', { words: ['volumes', 'keep', ...operands], stack: '' });
  }

  async stop(stack: string, service: string): Promise<void> {
    await this.#run('stops', { words: ['scale', `${service}=0`], stack });
  }

  /** Lets time pass, after which the programs write. */
  wait(seconds: number): Promise<void> {
    return this.#world.rest(seconds);
  }

  async remove(stack: string): Promise<void> {
    this.stacks.delete(stack);
    await this.#run('removals', { words: ['remove', stack], stack });
  }

  /** After a fault, the person runs the command again, or leaves a running stack as it is. */
  async #run(kind: string, typed: TypedCommand, release?: Seams): Promise<Reply> {
    const luck = this.#luck;
    const fault = { kind: oneOf(luck, ['killed', ...FAULTS] as const), after: oneOf(luck, [1, 2, 2, 3]) };
    const isUnlucky = luck.chance(FAULT_CHANCE) && release === undefined;
    const givesUp = luck.chance(0.4) && this.stacks.has(typed.stack);
    let command = await this.#finish(isUnlucky ? { ...typed, fault } : typed, release);
    const isCut = hasMetFault(command) && command.exit !== 0;
    if (isCut) this.findings.count(`${kind} cut`);
    if (isCut && !givesUp) command = await this.#finish(typed);
    const offered = command.exit === 3 ? skipsIn(command.lines.at(-1) ?? '') : [];
    const reply = { offered, refusals: refusalsOf(command), warnings: warningsOf(command), isCut: isCut && givesUp };
    // `incomplete-return` judges whether a rollback is right to exit with 3.
    const mayFail = this.swarm.crashes !== undefined || (typed.words[0] === 'rollback' && command.exit === 3);
    if (command.exit !== 0 && !mayFail && !reply.isCut && reply.refusals.length === 0) {
      throw new Violation('ends', `\`${typed.words.join(' ')}\` fails without a fault: ${command.lines.slice(-2)}`);
    }
    const stack = this.stacks.get(typed.stack);
    if (isCut && stack !== undefined) stack.isBehind = true;
    this.findings.count(kind);
    if (reply.refusals.length > 0) this.findings.count(`${kind} refused`);
    if (reply.warnings.length > 0) this.findings.count(`${kind} warned`);
    return reply;
  }

  /** @throws Violation the first one, because people can't continue from there */
  async #finish(typed: TypedCommand, release?: Seams): Promise<Command> {
    const command = this.#world.type(typed, release && { seams: release });
    await this.#world.rest(command.fault === undefined ? 0 : SECONDS_AFTER_FAULT);
    const [first] = this.findings.broken;
    if (first !== undefined) throw new Violation(...first);
    return command;
  }
}
