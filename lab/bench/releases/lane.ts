import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import type { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { type Requests, SteadyClient } from '../addresses/steady-client.ts';
import { composeOf, type Version } from './versions.ts';

export interface Setting {
  readonly stage: Stage;
  readonly progress: Progress;
  readonly directory: string;
  /** The load balancer's name. */
  readonly balancer: string;
  /** Without a tag. */
  readonly image: string;
  /** More options for each `everswarm deploy` of a lane, such as `--no-rollback`. */
  readonly flags: readonly string[];
  /** Whether each bad version is also deployed with `docker stack deploy`. */
  readonly comparesDocker: boolean;
}

/** How one command ended, and what clients saw meanwhile. */
export interface Attempt {
  readonly code: number;
  readonly seconds: number;
  readonly output: string;
  readonly requests: Requests;
  /** Whether requests still failed when the client stopped. */
  readonly isDown: boolean;
}
type Ended = Omit<Attempt, 'requests' | 'isDown'>;

/** Docker's command ends at once, and the harm comes later. So clients continue for at least this time. */
const WATCH_MS = 15_000;
/** They also continue after a command, to show whether it has ended too early. */
export const AFTER_MS = 2_000;
/** The client sends no request in its last moment. */
const LAST_MS = 1_000;

/** A stack that `everswarm deploy` changes, and for a comparison an equal one for `docker stack deploy`. */
export class Lane {
  readonly #setting: Setting;
  readonly #own: string;
  readonly #plain: string;
  #releases = 0;
  /** Whether the stack of `everswarm deploy` serves a good version. */
  #isGood = false;

  constructor(setting: Setting, number: number) {
    this.#setting = setting;
    this.#own = `shop${number}`;
    this.#plain = `plain${number}`;
  }

  /** Brings both stacks to a good version, and waits until they answer. */
  async reset(): Promise<void> {
    const { progress, stage, comparesDocker } = this.#setting;
    // Docker first, because `everswarm deploy` wakes the controller for both addresses.
    for (const deploy of [
      ...(comparesDocker ? [() => this.#docker()] : []),
      ...(this.#isGood ? [] : [() => this.#everswarm()]),
    ]) {
      const { code, output } = await deploy();
      if (code !== 0) throw new Error(`A good version ended with ${code}:\n${output}`);
    }
    this.#isGood = true;
    if (!comparesDocker) return;
    const format = '{{if .UpdateStatus}}{{.UpdateStatus.State}}{{else}}completed{{end}}';
    await progress.until(`${this.#plain} answers`, 120, async () => {
      const state = await stage.engines.onLeader(['docker', 'service', 'inspect', '-f', format, `${this.#plain}_web`]);
      if (state.trim() !== 'completed') return undefined;
      await using client = this.#client(this.#plain);
      await sleep(1_000);
      const { sent, failures } = await client.stop();
      return (sent > 0 && failures.length === 0) || undefined;
    });
  }

  async deploy(version?: Version): Promise<Attempt> {
    await using client = this.#client(this.#own);
    const ended = await this.#everswarm(version);
    await sleep(AFTER_MS);
    return await attemptOf(ended, client);
  }

  /** Deploys a bad version, for a comparison to both stacks at the same time. */
  async bad(version: Version): Promise<{ readonly own: Attempt; readonly plain: Attempt | undefined }> {
    const { comparesDocker } = this.#setting;
    const [own, plain] = await Promise.all([
      this.deploy(version),
      comparesDocker ? this.#badDocker(version) : undefined,
    ]);
    this.#isGood = own.code !== 0 && !own.isDown;
    return { own, plain };
  }

  async #badDocker(version: Version): Promise<Attempt> {
    await using client = this.#client(this.#plain);
    const [ended] = await Promise.all([this.#docker(version), sleep(WATCH_MS + AFTER_MS)]);
    return await attemptOf(ended, client);
  }

  #client(stack: string): SteadyClient {
    return new SteadyClient(this.#setting.balancer, `${stack}.example.com`);
  }

  #compose(stack: string, version: Version | undefined): string {
    this.#releases += 1;
    const shop = { image: this.#setting.image, port: '80', host: `${stack}.example.com`, hasDatabase: true };
    return composeOf(shop, `${this.#releases}`, version);
  }

  async #everswarm(version?: Version): Promise<Ended> {
    const { stage, directory, flags } = this.#setting;
    const file = `${this.#own}.yaml`;
    await writeFile(join(directory, file), this.#compose(this.#own, version));
    const words = ['deploy', this.#own, '-f', file, '--yes', '--timeout', '3m', ...flags];
    return await timed(() => runEverswarm(words, { ...stage.lab.state, cwd: directory }));
  }

  async #docker(version?: Version): Promise<Ended> {
    const { engines, machines } = this.#setting.stage;
    const [manager] = await machines.running('managers');
    const script = 'docker --config /run/everswarm/docker stack deploy --with-registry-auth -c - "$0" <<< "$1"';
    const command = ['bash', '-c', script, this.#plain, this.#compose(this.#plain, version)];
    return await timed(() => engines.run(manager?.id ?? '', command));
  }
}

export async function timed(run: () => Promise<{ code: number; stdout: string; stderr: string }>): Promise<Ended> {
  const began = performance.now();
  const { code, stdout, stderr } = await run();
  return { code, seconds: (performance.now() - began) / 1000, output: stdout + stderr };
}

export async function attemptOf(ended: Ended, client: SteadyClient): Promise<Attempt> {
  const stoppedAt = Date.now();
  const requests = await client.stop();
  return { ...ended, requests, isDown: requests.failures.some(({ at }) => at > stoppedAt - LAST_MS) };
}
