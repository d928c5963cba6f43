import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { labVariables, programIn } from '../../../lab/cli/environment.ts';
import type { Progress } from '../../../lab/demo/progress.ts';
import type { Stage } from '../../../lab/demo/stage.ts';
import { type RecipeStep, readRecipe } from '../../docs/recipe-steps.ts';
import { ComposeFile, type ComposeProject } from './compose-file.ts';
import { type Container, containerWith, ENTER_HOME, onMachine } from './machine.ts';
import { type Replacement, SECTIONS, type SectionName } from './sections.ts';

export interface RecipeLab {
  readonly stage: Stage;
  readonly progress: Progress;
  /** Has the readers' projects, and `bin` with the programs of `writePrograms`. */
  readonly directory: string;
}

const GIT = 'git -c user.name=Ada -c user.email=ada@example.com -c commit.gpgsign=false';
const PAUSE_MS = 5_000;

/** A user who follows the manual in the folder of a project, and writes the stack's name in the place of `guestbook`. */
export class Reader implements AsyncDisposable {
  readonly lab: RecipeLab;
  readonly stack: string;
  readonly folder: string;
  /** All commands so far, with their output. */
  transcript = '';
  readonly #replacements: readonly Replacement[];
  #file = new ComposeFile({ services: {} });

  /** @param replacements apply to every section */
  constructor(lab: RecipeLab, stack: string, ...replacements: readonly Replacement[]) {
    this.lab = lab;
    this.stack = stack;
    this.folder = join(lab.directory, stack);
    this.#replacements = [...replacements, ['guestbook', stack]];
  }

  /** Writes the project's files, and commits them. */
  async commit(project: ComposeProject, password = 'first-password'): Promise<void> {
    this.#file = new ComposeFile(project);
    await mkdir(this.folder, { recursive: true });
    await this.#write('compose.yaml', this.#file.text);
    await this.#write('.env', `DB_PASSWORD=${password}\n`);
    await this.#write('.gitignore', '*\n!*.yaml\n');
    // With equal messages, two stories could get the same first commit, and would then be one project.
    await this.type(`git init --quiet && git add --all && ${GIT} commit --quiet --allow-empty -m ${this.stack}`);
  }

  /** Starts a project under Docker Compose, where the pages' `ssh old` and `docker compose` find it. */
  async startElsewhere(project: ComposeProject): Promise<void> {
    const script = `${ENTER_HOME}; mkdir -p "$1"; cd "$1"; echo DB_PASSWORD=first-password > .env
      printf %s "$2" > compose.yaml; docker compose up --wait`;
    await onMachine(this.lab.stage, script, this.stack, stringify({ ...project, name: `old-${this.stack}` }));
  }

  elsewhere(service: string): Container {
    const labels = [`com.docker.compose.project=old-${this.stack}`, `com.docker.compose.service=${service}`];
    return containerWith(this.lab.stage, ...labels);
  }

  inCluster(service: string, stack = this.stack): Container {
    return containerWith(this.lab.stage, `com.docker.swarm.service.name=${stack}_${service}`);
  }

  /** Takes each step of a section. @throws Error after a code block in which a command has failed */
  async follow(section: SectionName, ...replacements: readonly Replacement[]): Promise<void> {
    const adapt = (text: string): string =>
      [...replacements, ...this.#replacements].reduce((done, [from, to]) => done.replaceAll(from, () => to), text);
    for (const step of readRecipe(SECTIONS[section])) await this.#take(step, adapt);
  }

  /** Pastes commands into Bash, which continues after a failure. @throws Error if any of the commands has failed */
  async type(...commands: readonly string[]): Promise<string> {
    const { stage, progress, directory } = this.lab;
    const script = ['exec 2>&1', ...commands.map((one) => `${one}\n[ $? = 0 ] || failed=1`), 'exit $failed'].join('\n');
    const [program, ...args] = programIn(stage.lab.state, ['bash', '-c', script]);
    const PATH = `${join(directory, 'bin')}:${process.env['PATH']}`;
    const env = { ...process.env, ...labVariables(stage.lab.state), PATH, PWD: this.folder, STACK: this.stack };
    const child = spawn(program, args, { cwd: this.folder, env, stdio: ['ignore', 'pipe', 'inherit'] });
    const [chunks, [code]] = await Promise.all([child.stdout.setEncoding('utf8').toArray(), once(child, 'close')]);
    const output = chunks.join('');
    const entry = `$ ${commands.join('\n$ ')}\n${output}`;
    this.transcript += entry;
    progress.say(`${this.stack}: ${entry.trimEnd().replaceAll('\n', '\n    ')}`);
    if (code !== 0) throw new Error(`A command has failed:\n${entry}`);
    return output;
  }

  /** Removes the containers, because their health checks and writes would slow the other stories down. */
  async [Symbol.asyncDispose](): Promise<void> {
    const script = `docker service ls -qf "label=com.docker.stack.namespace=$1" | xargs -r docker service rm
      docker ps -qf "label=com.docker.compose.project=old-$1" | xargs -r docker rm -f`;
    await onMachine(this.lab.stage, script, this.stack);
  }

  async #take(step: RecipeStep, adapt: (text: string) => string): Promise<void> {
    switch (step.kind) {
      case 'commands':
        await this.type(...step.commands.map(adapt));
        return;
      case 'wait':
        while ((await this.type(adapt(step.command))).includes(adapt(step.note))) await sleep(PAUSE_MS);
        return;
      case 'file':
        return await this.#write(step.name, adapt(step.text));
      case 'edit':
        this.#file.edit(adapt(step.excerpt));
        return await this.#write('compose.yaml', this.#file.text);
    }
  }

  #write(name: string, text: string): Promise<void> {
    return writeFile(join(this.folder, name), text);
  }
}
