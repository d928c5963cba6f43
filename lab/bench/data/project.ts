import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { ClaimError } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { run } from '../../machines/real/run.ts';
import type { Score } from './score.ts';

/** What the projects of one row share. */
export interface Setting {
  readonly stage: Stage;
  readonly score: Score;
  /** The row's own folder. */
  readonly directory: string;
  onEnded(ended: Ended): void;
}

/** How a command ended. */
export interface Ended {
  readonly code: number;
  readonly stdout: string;
  /** All output on one line, because messages are wrapped. */
  readonly text: string;
  readonly hasWarning: boolean;
  /** The command, its exit code and its time, and then its output. */
  readonly transcript: string;
}

const REFUSED = 2;
const GIT_SETTINGS = ['user.name=Ada', 'user.email=ada@example.com', 'commit.gpgsign=false'];

/** A folder on a user's computer. Its stack has the folder's name. */
export class Project {
  readonly setting: Setting;
  readonly stack: string;
  readonly folder: string;

  /** @param parent tells folders with one name apart */
  constructor(setting: Setting, stack: string, parent = 'laptop') {
    this.setting = setting;
    this.stack = stack;
    this.folder = join(setting.directory, parent, stack);
  }

  async write(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(this.folder, path)), { recursive: true });
      await writeFile(join(this.folder, path), content);
    }
  }

  /** Writes files, and commits them. */
  async commit(files: Readonly<Record<string, string>>): Promise<void> {
    await this.write(files);
    await this.git('init');
    await this.git('add', '--all');
    await this.git('commit', '--message', `Change ${Object.keys(files).join(', ')}`);
  }

  async git(...words: readonly string[]): Promise<void> {
    await run('git', ['-C', this.folder, ...GIT_SETTINGS.flatMap((one) => ['-c', one]), ...words]);
  }

  async everswarm(...words: readonly string[]): Promise<Ended> {
    const began = performance.now();
    const around = { ...this.setting.stage.lab.state, cwd: this.folder, env: { PWD: this.folder } };
    const { code, stdout, stderr } = await runEverswarm(words, around);
    const output = `${stdout}\n${stderr}`.trim();
    const seconds = Math.round((performance.now() - began) / 1000);
    const transcript = `everswarm ${words.join(' ')}: exit code ${code} after ${seconds} s\n${output}`;
    const ended = {
      code,
      stdout,
      text: output.replace(/\s+/g, ' '),
      // A killed command keeps its lock for a while. The warning about that lock is right.
      hasWarning: /^\s*warning:(?!.* is under way; this stops its command$)/m.test(output),
      transcript,
    };
    if (words[0] !== 'exec') this.setting.onEnded(ended);
    return ended;
  }

  deploy(...words: readonly string[]): Promise<Ended> {
    return this.everswarm('deploy', ...words, '--yes');
  }

  /** Runs a command that loses no data, so it must succeed without a warning. */
  async correct(what: string, words: readonly string[] = ['deploy']): Promise<Ended> {
    const { score } = this.setting;
    const ended = await this.everswarm(...words, '--yes');
    score.correctDeployments += 1;
    if (ended.code !== 0 || ended.hasWarning) score.falseAlarms.push(`False alarm: ${what}\n${ended.transcript}`);
    return ended;
  }

  /** Runs a command that would lose data, so it must be refused and change no task. */
  async harmful(what: string, words: readonly string[] = ['deploy']): Promise<Ended> {
    const { score } = this.setting;
    const before = await this.tasks();
    const ended = await this.everswarm(...words, '--yes');
    score.did.push(`${what}: ${outcomeOf(ended)}`);
    score.expect(ended.code === REFUSED, `${what} is refused`, ended.transcript);
    if (ended.code === REFUSED)
      score.expect((await this.tasks()) === before, `${what} changes no task`, ended.transcript);
    return ended;
  }

  /** Runs a script in a service's task. @returns its output @throws ClaimError if it fails */
  async exec(service: string, script: string): Promise<string> {
    const { code, stdout, transcript } = await this.everswarm('exec', `${this.stack}_${service}`, 'sh', '-c', script);
    if (code !== 0) throw new ClaimError(`a command runs in ${service}`, transcript);
    return stdout.trim();
  }

  /** The ids of the stack's tasks, as Docker lists them. */
  async tasks(): Promise<string> {
    const script = 'docker stack ps --quiet --filter desired-state=running "$0" | sort';
    return await this.setting.stage.engines.onAnyManager(['sh', '-c', script, this.stack]);
  }
}

export function outcomeOf({ code, hasWarning }: Ended): string {
  if (code === 0) return hasWarning ? 'warned' : 'deployed';
  return code === REFUSED ? 'refused' : `exit code ${code}`;
}
