import { isDeepStrictEqual } from 'node:util';
import { EXIT } from '../../../../lib/cli/exit-codes.ts';
import { type Command, isRollingBack, outputOf } from '../command.ts';
import type { Project } from '../people/project.ts';
import type { World } from '../world.ts';
import { appOf, hasMountsOf, isWritten, notServing, withStayingServices } from './serving.ts';

/** A deployment or a rollback, as the story knows it. */
export interface ToldRelease {
  readonly number: number;
  readonly command: Command;
  readonly kind: 'deploy' | 'rollback' | 'undo';
  /** `undefined` if it returns to a mix of versions, or to the time before the history. */
  readonly project: Project | undefined;
  /** What a deployment has replaced, or the target of a rollback. */
  readonly former: ToldRelease | undefined;
  /** For a rollback: the release that was the newest when it began. */
  readonly interrupted?: ToldRelease | undefined;
  /** For a rollback: its target served when the next deployment began. */
  wasBuiltOn?: boolean;
  /** For a rollback that has ended: its files, but with the services that it has left on their disks. */
  result?: Project;
  /** It may change no service, and so take the place of `former`. */
  readonly mayRepeat: boolean;
  /** Since when it serves without a break. */
  servesSince?: number | undefined;
  /** It had served for long when the next command was typed. */
  wasEvident?: boolean;
}

/** No command may doubt a version that has served for this time. */
const EVIDENT_MS = 30_000;

const has = ({ words }: Command, flag: string): boolean => words.includes(flag);

/**
 * Computes where a rollback must lead, from what people have typed and what the model has served. Only where a version
 * has served too briefly or unseen, more than one release is right.
 */
export class TargetRules {
  readonly #world: World;
  /** By stack, the newest first. */
  readonly #releases = new Map<string, readonly ToldRelease[]>();
  readonly #served = new Set<Project | undefined>();
  readonly #targets = new Map<Command, ToldRelease | undefined>();

  constructor(world: World) {
    this.#world = world;
    world.on('tick', () => this.#watch());
    world.on('begin', (command) => this.#begin(command));
    world.on('end', (command) => this.#noteResult(command));
    world.on('end', (command) => this.#ended(command));
  }

  /** The target of a rollback, once these rules have checked it. */
  targetOf(command: Command): ToldRelease | undefined {
    return this.#targets.get(command);
  }

  /** What a rollback must run in the end. Its target may itself be a rollback that has left services as they were. */
  filesOfTarget(command: Command): Project | undefined {
    const target = this.targetOf(command);
    return target?.result ?? target?.project;
  }

  #noteResult(command: Command): void {
    const [newest] = this.#releases.get(command.stack) ?? [];
    const project = this.filesOfTarget(command);
    if (newest?.command === command && project !== undefined)
      newest.result = withStayingServices(this.#world.swarm, command.stack, project);
  }

  #watch(): void {
    const { swarm } = this.#world;
    for (const [stack, releases] of this.#releases) {
      for (const release of releases) {
        const { project } = release;
        const serves = project !== undefined && notServing(swarm, stack, project).length === 0;
        if (serves) this.#served.add(project);
        release.servesSince =
          serves && swarm.now() > swarm.stalledUntil ? (release.servesSince ?? swarm.now()) : undefined;
      }
    }
  }

  #begin(command: Command): void {
    const { swarm } = this.#world;
    const { stack, releases, checkout, typedAt } = command;
    const older = swarm.servicesOf(stack).length === 0 ? [] : (this.#releases.get(stack) ?? []);
    const [newest] = older;
    const own = { number: releases.at(-1)?.number ?? 0, command, mayRepeat: false };
    if (isRollingBack(command)) {
      const kind = checkout === undefined ? 'rollback' : 'undo';
      const target = this.#checkTarget(command, older);
      const former = target ?? (kind === 'undo' ? newest?.former : undefined);
      this.#releases.set(stack, [{ ...own, kind, project: target?.project, former, interrupted: newest }, ...older]);
    } else if (checkout !== undefined) {
      const { project } = checkout;
      const isWrittenAlready = project.services.every((entry) => isWritten(swarm, stack, entry));
      const replaced = newest?.kind === 'rollback' ? historiesOf(newest).map(([first]) => first?.project) : [];
      const mayRepeat = isWrittenAlready || replaced.some((one) => isDeepStrictEqual(one, project));
      if (newest?.kind === 'rollback') newest.wasBuiltOn = newest.servesSince !== undefined;
      if (newest?.kind === 'deploy' && !newest.mayRepeat && appOf(newest.project) !== undefined)
        newest.wasEvident =
          typedAt - (newest.servesSince ?? typedAt) >= EVIDENT_MS && hasMountsOf(swarm, stack, newest.project);
      this.#releases.set(stack, [{ ...own, kind: 'deploy', project, former: newest, mayRepeat }, ...older]);
    }
  }

  /** A rollback that changes nothing, or that finds no way, has begun no release. */
  #ended(command: Command): void {
    const { words, stack, releases, exit, typedAt } = command;
    const all = this.#releases.get(stack) ?? [];
    const isAlone = all.every((one) => one.command.exit !== undefined && (one.command.unlockedAt ?? 0) <= typedAt);
    if (words[0] !== 'rollback' || releases.length > 0 || !isAlone) return;
    if (exit === 0 || /has no previous deployment|keeps only one earlier/.test(outputOf(command)))
      this.#checkTarget(command, all);
  }

  #checkTarget(command: Command, all: readonly ToldRelease[]): ToldRelease | undefined {
    const { findings } = this.#world;
    const [, number] = [...outputOf(command).matchAll(/\(release (\d+)\)/g)].at(-1) ?? [];
    const named = all.find((one) => one.number === Number(number));
    this.#targets.set(command, named);
    // `undoes-its-own` judges `deploy`.
    if (command.checkout !== undefined) return named;
    const { rule, right } = this.#rightTargets(command, all);
    const numbers = right.map((one) => one?.number ?? 'none').join(' or ');
    const what = `\`${command.words.join(' ')}\` leads to release ${number} (${appOf(named?.project)})`;
    // Two releases of the same files differ only in their data.
    const isTwin = rule !== 'repeated' && !has(command, '--restore') && right.some((one) => haveSameFiles(one, named));
    findings.check(rule, isTwin || right.includes(named), `${what}, and not to ${numbers}`);
    const isHonest = !named || this.#served.has(named.project) || outputOf(command).includes('has ever served');
    findings.check('right-target', isHonest, `${what}, which has never served`);
    findings.count(`rollbacks with ${right.length === 1 ? 'one right target' : 'several right targets'}`);
    if (named !== undefined) this.#checkData(command, all[0], named);
    return named;
  }

  /** `undefined` stands for no release of the story. */
  #rightTargets(command: Command, all: readonly ToldRelease[]) {
    const { words } = command;
    const [newest] = all;
    if (has(command, '--to')) {
      // The number of a `restart` or a `scale` stands for the version that it has changed.
      const chosen = all.find(({ number }) => number <= Number(words[words.indexOf('--to') + 1]));
      return { rule: 'right-target', right: [chosen] } as const;
    }
    const steps = has(command, '--earlier') ? 1 : 0;
    const isRepeated = newest?.kind === 'rollback' && choiceIn(newest.command) === choiceIn(command);
    if (isRepeated && hasEnded(newest) === 'no' && this.#served.has(newest.project))
      return { rule: 'repeated', right: [newest.former] } as const;
    const right = historiesOf(newest).flatMap((history) => this.#waysIn(history, steps));
    const resumed = isRepeated && hasEnded(newest) !== 'yes' ? [newest.former] : [];
    return { rule: 'right-target', right: [...new Set([...right, ...resumed])] } as const;
  }

  /** The releases that can lie so many served versions beyond the second one of a history. */
  #waysIn(history: readonly ToldRelease[], steps: number): readonly (ToldRelease | undefined)[] {
    const right: ToldRelease[] = [];
    let lastResort: ToldRelease[] = [];
    let [sure, possible] = [0, 0];
    for (const [index, former] of history.slice(1).entries()) {
      lastResort.push(former);
      if (!this.#served.has(former.project)) continue;
      if (possible++ >= steps) right.push(former);
      if (history[index]?.mayRepeat || !isProven(former)) continue;
      if (sure++ === steps) return right;
      lastResort = [];
    }
    return [...new Set([...right, ...lastResort, undefined])];
  }

  #checkData(command: Command, newest: ToldRelease | undefined, target: ToldRelease): void {
    if (!has(command, '--restore') || has(command, '--to') || has(command, '--earlier')) return;
    const ends = [newest, target].map((one) => appOf(one?.project));
    for (let one = newest; one?.kind === 'deploy' && one !== target; one = one.former) {
      const hasFailed = one.command.exit === 1 || outputOf(one.command).includes('has been down');
      const isLost = this.#served.has(one.project) && !hasFailed && !ends.includes(appOf(one.project));
      this.#world.findings.check('skipped-data', !isLost, `the writes of release ${one.number} are lost`);
    }
  }
}

/** The options that choose the release. */
function choiceIn({ words }: Command): string {
  return /--earlier|--to \d+/.exec(words.join(' '))?.[0] ?? '';
}

/** Whether a rollback has come to its end. After a kill or an error, the person can't always know that. */
function hasEnded({ command: { exit, unlockedAt } }: ToldRelease): 'yes' | 'no' | 'maybe' {
  if (unlockedAt === undefined || exit === EXIT.interrupted || exit === EXIT.notWhole) return 'no';
  return exit === 0 ? 'yes' : 'maybe';
}

/**
 * The ways to read the past, each from a release back to the first one. A finished rollback continues at its target.
 * An unfinished one counts as if it was never typed, unless a deployment has found its target serving.
 */
function historiesOf(release: ToldRelease | undefined): readonly (readonly ToldRelease[])[] {
  if (release === undefined) return [[]];
  const ended = release.kind === 'rollback' ? hasEnded(release) : 'yes';
  const counted = ended !== 'no' || release.wasBuiltOn ? historiesOf(release.former) : [];
  const skipped = ended === 'yes' ? [] : historiesOf(release.interrupted);
  return [...counted.map((older) => [release, ...older]), ...skipped];
}

function haveSameFiles(a: ToldRelease | undefined, b: ToldRelease | undefined): boolean {
  return a?.project !== undefined && isDeepStrictEqual(a.project, b?.project);
}

/** `deploy-serves` and `rollback-serves` check the exit code 0. */
function isProven({ command, wasEvident = false }: ToldRelease): boolean {
  return wasEvident || (command.exit === 0 && !has(command, '--no-wait'));
}
