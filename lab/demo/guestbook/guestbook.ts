import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shellQuote } from '../../../lib/base/text/shell-words.ts';
import { feedMachines } from '../../bench/data/images/images.ts';
import { labVariables, programIn } from '../../cli/environment.ts';
import { type } from '../../cli/reader.ts';
import { PROGRAM } from '../../cli/run-everswarm.ts';
import { attempt, type CommandResult, run } from '../../machines/real/run.ts';
import type { Stage } from '../stage.ts';
import { baseImagesOf } from './base-images.ts';

const EXAMPLE = join(import.meta.dirname, '../../../examples/guestbook');
const README = join(import.meta.dirname, '../../../README.md');
const DEPLOY_MS = 10 * 60_000;
export const GUESTBOOK_URL = 'https://guestbook.example.com/';

/** The Compose file exactly as the README prints it. */
async function readComposeFileOfReadme(): Promise<string> {
  const [, text] = /^```yaml\n(# compose\.yaml\n.*?)^```$/ms.exec(await readFile(README, 'utf8')) ?? [];
  if (text === undefined) throw new Error('README.md has no YAML block that begins with "# compose.yaml".');
  return text;
}

/** A copy of the example `guestbook` with the README's Compose file, as a person uses it in a lab. */
export class Guestbook {
  readonly #stage: Stage;
  readonly #folder: string;

  constructor(stage: Stage, directory: string) {
    this.#stage = stage;
    this.#folder = join(directory, 'guestbook');
  }

  /** Writes the project, and gives its base images to the machines. */
  async prepare(specFile: string): Promise<void> {
    await cp(EXAMPLE, this.#folder, { recursive: true });
    await cp(specFile, join(this.#folder, 'swarm.yaml'));
    await writeFile(join(this.#folder, 'compose.yaml'), await readComposeFileOfReadme());
    await this.#git('init');
    await this.#commit('Add the guestbook');
    for (const { name, archive, settings } of await baseImagesOf(EXAMPLE)) {
      const changes = settings.flatMap((one) => ['--change', one]);
      await feedMachines(this.#stage.lab.state.name, archive, ['docker', 'import', ...changes, '-', name]);
    }
  }

  async changeCode(): Promise<void> {
    await appendFile(join(this.#folder, 'page.js'), '// A new version.\n');
    await this.#commit('Change the page');
  }

  /** Types `everswarm deploy` into a terminal, and agrees to the plan. @returns what stays on the screen */
  async deploy(): Promise<string> {
    return await type([process.execPath, PROGRAM, 'deploy'].map(shellQuote).join(' '), this.#stage.lab.state, {
      cwd: this.#folder,
      env: { ...process.env, TERM: 'xterm', CI: '' },
      answers: new Map(),
      signal: AbortSignal.timeout(DEPLOY_MS),
    });
  }

  /** Runs `everswarm` with words that ask no question, in a terminal of this width. @returns its lines, with colours */
  async print(words: readonly string[], columns: number): Promise<readonly string[]> {
    const everswarm = [process.execPath, PROGRAM, ...words].map(shellQuote).join(' ');
    const line = `cd ${shellQuote(this.#folder)} && stty cols ${columns} && FORCE_COLOR=1 CI=true exec ${everswarm}`;
    const output = await run('env', this.#inLab(['script', '--quiet', '--return', '--command', line, '/dev/null']));
    return output.trimEnd().split('\r\n');
  }

  /** Asks the guestbook's address. An error of HTTP gives an exit code. */
  async curl(...options: readonly string[]): Promise<CommandResult> {
    const curl = ['curl', '-fsS', '--noproxy', '*', '--max-time', '5', ...options, GUESTBOOK_URL];
    return await attempt('env', this.#inLab(curl));
  }

  /** The arguments of `env` that run a program with the lab's variables and domains. */
  #inLab(program: readonly string[]): readonly string[] {
    const { state } = this.#stage.lab;
    const variables = Object.entries(labVariables(state)).map(([name, value]) => `${name}=${value}`);
    return [...variables, ...programIn(state, program)];
  }

  async #commit(message: string): Promise<void> {
    await this.#git('add', '--all');
    await this.#git('-c', 'user.name=Ana', '-c', 'user.email=ana@example.com', 'commit', '--message', message);
  }

  #git(...words: readonly string[]): Promise<string> {
    return run('git', ['-C', this.#folder, ...words]);
  }
}
