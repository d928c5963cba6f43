import { readdir, readFile, rename } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClaimError } from '../../demo/progress.ts';
import { run } from '../../machines/real/run.ts';
import { describeRequests, type Requests, SteadyClient } from '../addresses/steady-client.ts';
import type { Bench } from '../data/play.ts';
import { type Ended, outcomeOf, Project } from '../data/project.ts';
import { Score } from '../data/score.ts';
import type { App, QueueEnd } from './apps.ts';
import { onManager, Visitor } from './visitor.ts';

export const PROJECTS = join(import.meta.dirname, 'projects');
export const COLUMNS = ['Compose', 'Everswarm', 'unchanged', 'update', 'crash', 'after a kill'] as const;
export type Column = (typeof COLUMNS)[number] | `${QueueEnd}'s machine`;

/** `docker compose up` doesn't wait for a project, and nothing does after a kill. */
const START_SECONDS = 240;
/** `deploy` has waited, but it can't know when a service without a health check is ready. */
const AFTER_DEPLOY_SECONDS = 90;

/**
 * A pause shows with fewer requests than a single loss. Without `maxOpen`, a slow WordPress would start a process for
 * each waiting request, until its machine has no memory left.
 */
const PACE = { seamless: { interval: 50 }, other: { interval: 400, maxOpen: 1 } };

/** `deploy` warns after 50 s without a healthy task. A visitor sees less, because its last request may hang. */
const MIN_OUTAGE_MS = 30_000;

/** A user copies this file of a project to `.env`, which Git ignores. */
const ENV_EXAMPLE = '.env.example';

/** The lab is removed at the end, and the cause of a fault with it. */
const EVIDENCE = `docker stack ps --no-trunc --format '{{.Name}} {{.Node}} {{.CurrentState}} {{.Error}}' "$0"
for one in $(docker stack services --quiet "$0"); do timeout 10 docker service logs --tail 20 "$one"; done 2>&1; true`;

/** The files of a project by their paths. */
export async function filesOf({ name }: App): Promise<Readonly<Record<string, string>>> {
  const folder = join(PROJECTS, name);
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const paths = entries.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
  return Object.fromEntries(
    await Promise.all(paths.map(async (path) => [relative(folder, path), await readFile(path, 'utf8')])),
  );
}

/** One row of the table. Each public method fills one cell. */
export class Trial {
  readonly app: App;
  readonly cells = new Map<Column, string>();
  /** How many requests failed during a release, such as `0 of 412`. */
  readonly failedRequests = new Map<Column, string>();
  readonly project: Project;
  readonly #bench: Bench;
  readonly #score: Score;
  readonly #host: string;
  readonly #balancer: string | undefined;
  readonly #files = ['compose.yaml'];
  readonly #trueWarnings = new Set<string>();
  #hasStored = false;
  #disks = 0;
  /** The output of all commands so far, because a note appears only in the first plan that it applies to. */
  #transcript = '';

  /** @param balancer the name of the cluster's load balancer, if it has one */
  constructor(app: App, bench: Bench, balancer: string | undefined) {
    const { stage, progress, directory, verbose } = bench;
    const onEnded = ({ transcript }: Ended): void => {
      this.#transcript += transcript;
      this.#disks += transcript.match(/new disk for /g)?.length ?? 0;
      progress.say(
        `${app.name}: ${verbose ? transcript.replaceAll('\n', '\n    ') : transcript.split('\n', 1).join()}`,
      );
    };
    this.app = app;
    this.#bench = bench;
    this.#score = new Score(app.name, app.what);
    this.#host = `${app.name}.example.com`;
    this.#balancer = balancer;
    this.project = new Project({ stage, score: this.#score, directory, onEnded }, app.name);
  }

  /** What went wrong, with the output that shows it. */
  get faults(): readonly string[] {
    return this.#score.faults;
  }

  /** How many disks the deployments have made. */
  get disks(): number {
    return this.#disks;
  }

  /** The different refusals and warnings of its deployments. The project is correct, so a person must explain each. */
  get alarms(): readonly string[] {
    return [...new Set(this.#score.falseAlarms)].filter((alarm) => !this.#trueWarnings.has(alarm));
  }

  /** @param folder has `docker-compose`, its plugins and the projects, on the first manager */
  async underCompose(folder: string): Promise<void> {
    const { stage } = this.#bench;
    const project = join(folder, this.app.name);
    const program = ['env', `DOCKER_CONFIG=${folder}`, `${folder}/docker-compose`];
    const compose = (...words: readonly string[]) =>
      onManager(stage, () => [...program, '--project-directory', project, ...words]);
    if (ENV_EXAMPLE in (await filesOf(this.app)))
      await onManager(stage, () => ['cp', join(project, ENV_EXAMPLE), join(project, '.env')]);
    await this.#judge('Compose', async () => {
      try {
        await compose('up', '--detach');
        await this.#store('first', START_SECONDS, new Visitor(stage, { host: this.#host, port: this.app.port }));
      } catch (error) {
        throw new ClaimError(messageOf(error), `\n${await compose('logs', '--tail=20')}`);
      }
    });
    await compose('down', '--volumes', '--timeout=0');
  }

  async deploy(): Promise<void> {
    await this.#judge('Everswarm', async () => {
      const files = await filesOf(this.app);
      const variables = files[ENV_EXAMPLE];
      await this.project.commit(variables === undefined ? files : { ...files, '.env': variables });
      await this.#giveAddress();
      const ended = await this.#deploy();
      // A project that runs after a failed deployment still gets its other cells.
      const stored = this.#store('first', AFTER_DEPLOY_SECONDS).then(() => {
        this.#hasStored = true;
      });
      await stored.finally(() => succeeded(ended));
      const { disks = 1 } = this.app;
      if (this.#disks !== disks) throw new ClaimError(`the project gets ${disks} disks`, ended.transcript);
    });
  }

  async deployAgain(): Promise<void> {
    if (!this.#hasStored) return;
    await this.#judge('unchanged', async () => {
      if (ENV_EXAMPLE in (await filesOf(this.app))) await this.#moveToFreshClone();
      const before = await this.project.tasks();
      const ended = succeeded(await this.#deploy());
      if (!ended.text.includes('nothing to change') || (await this.project.tasks()) !== before)
        throw new ClaimError('a second deployment changes nothing', ended.transcript);
    });
  }

  /** Stores `.env` in AWS, and replaces the project's folder with a clone that lacks the file, as CI has one. */
  async #moveToFreshClone(): Promise<void> {
    const ended = await this.project.everswarm('secrets', 'import', '--yes');
    if (ended.code !== 0) throw new ClaimError('secrets import succeeds', ended.transcript);
    if (ended.hasWarning) this.#score.falseAlarms.push(ended.transcript);
    const { folder } = this.project;
    await rename(folder, `${folder}.origin`);
    await run('git', ['clone', '--quiet', `${folder}.origin`, folder]);
  }

  async update(): Promise<void> {
    if (!this.#hasStored) return;
    await this.#judge('update', async () => {
      for (const path of Object.keys(await filesOf(this.app))) {
        const text = await readFile(join(this.project.folder, path), 'utf8');
        if (text.includes('release-1')) await this.project.commit({ [path]: text.replace('release-1', 'release-2') });
      }
      await this.#releaseUnderLoad('update', async () => succeeded(await this.#deploy()));
      await this.#expectSingletons();
    });
  }

  /** Releases a server that crashes at its start, and expects the previous version back. */
  async crash(): Promise<void> {
    const { web, server = web } = this.app;
    if (!this.#hasStored || server === undefined) return;
    await this.#judge('crash', async () => {
      await this.project.commit({ 'crash.yaml': `services: { ${server}: { entrypoint: [sh, -c, "exit 1"] } }\n` });
      await this.#releaseUnderLoad('crash', async () => {
        const files = [...this.#files, 'crash.yaml'].flatMap((file) => ['-f', file]);
        const ended = await this.project.deploy(...files, '--rollback');
        if (ended.code !== 1) throw new ClaimError('a crashing release exits with 1', ended.transcript);
        return ended;
      });
    });
  }

  /** Sends requests with the real host name from the start of a release until the project works again. */
  async #releaseUnderLoad(column: Column, release: () => Promise<Ended>): Promise<void> {
    const { web, server = web, isSeamless } = this.app;
    const pace = PACE[isSeamless ? 'seamless' : 'other'];
    await using client =
      web && this.#balancer ? new SteadyClient(this.#balancer, this.#host, undefined, pace) : undefined;
    const { transcript, stdout } = await release();
    await eventually(AFTER_DEPLOY_SECONDS, () => this.#expect(this.#visitor, 'first', 'release-2'));
    if (client === undefined) return;

    const requests = await client.stop();
    const { sent, failures } = requests;
    for (const warning of listTrueOutages(transcript, failures)) this.#trueWarnings.add(warning);
    const isAnnounced = announcesPause({ stdout, transcript: this.#transcript }, server ?? '');
    this.failedRequests.set(column, `${failures.length} of ${sent}${isAnnounced ? ', announced' : ''}`);
    if (isSeamless && isAnnounced) this.#score.falseAlarms.push(`the plan announces a pause of ${server}`);
    if (sent > 0 && (failures.length === 0 || (isAnnounced && !isSeamless))) return;
    const claim = isSeamless ? 'no request fails' : 'the plan announces the pause';
    throw new ClaimError(claim, `${describeRequests(requests)}\n${transcript}`);
  }

  async #expectSingletons(): Promise<void> {
    for (const name of this.app.singletons ?? []) {
      const inspect = ['docker', 'service', 'inspect', '--format={{.Spec.UpdateConfig.Order}}'];
      const order = await onManager(this.#bench.stage, () => [...inspect, `${this.project.stack}_${name}`]);
      if (order.trim() !== 'stop-first') throw new ClaimError(`${name} never runs twice`, order);
    }
  }

  /**
   * Cuts the power at one end of the project's queue, and expects a new job to get done. The other end must keep
   * running, because only a survivor is left with a dead connection.
   */
  async cutQueue(end: QueueEnd, cutPower: (instanceId: string) => Promise<void>): Promise<void> {
    const { queue } = this.app;
    if (!this.#hasStored || queue === undefined) return;
    await this.#judge(`${end}'s machine`, async () => {
      const machines = { database: await this.#findMachine(queue.database), app: await this.#findMachine(queue.app) };
      if (machines.database === machines.app)
        throw new ClaimError('the database and the app have different machines', `both run on ${machines.app}`);
      await cutPower(machines[end]);
      await this.#expectRecovery(end);
    });
  }

  async afterKill(): Promise<void> {
    if (this.#hasStored) await this.#judge('after a kill', () => this.#expectRecovery('second'));
  }

  /** Expects that the project stores a new word, and still has the first word. */
  async #expectRecovery(word: string): Promise<void> {
    try {
      await this.#store(word, START_SECONDS);
      await this.#expect(this.#visitor, 'first');
    } catch (error) {
      const evidence = await onManager(this.#bench.stage, () => ['sh', '-c', EVIDENCE, this.project.stack]);
      throw new ClaimError(messageOf(error), `\n${evidence}`);
    }
  }

  /** @returns the ID of the instance that runs the service's only task */
  async #findMachine(service: string): Promise<string> {
    const list = ['docker', 'service', 'ps', '--filter=desired-state=running', '--format={{.Node}}'];
    const nodes = (await onManager(this.#bench.stage, () => [...list, `${this.project.stack}_${service}`])).trim();
    if (!/^\S+$/.test(nodes)) throw new ClaimError(`${service} runs on one machine`, nodes || 'it has no task');
    return nodes;
  }

  get #visitor(): Visitor {
    return new Visitor(this.#bench.stage, { host: this.#host, port: this.app.port, balancer: this.#balancer });
  }

  get #fileOptions(): readonly string[] {
    return this.#files.flatMap((file) => ['-f', file]);
  }

  async #deploy(): Promise<Ended> {
    const ended = await this.project.deploy(...this.#fileOptions);
    const warnings = ended.transcript.match(/^warning: .*/gm) ?? [];
    this.#score.falseAlarms.push(...(outcomeOf(ended) === 'refused' ? [ended.transcript] : warnings));
    return ended;
  }

  /** A second file with the address is all that a user adds for Everswarm. */
  async #giveAddress(): Promise<void> {
    const { web, isWarned } = this.app;
    if (web === undefined || this.#balancer === undefined) return;
    this.#files.push('address.yaml');
    // The file exists from the first deployment on, because a plan rightly warns if it reads other files.
    await this.project.commit({ 'address.yaml': 'services: {}\n' });
    const lines = isWarned
      ? linesOfWarning(await this.project.deploy(...this.#fileOptions))
      : `services: { ${web}: { deploy: { labels: { everswarm.host: ${this.#host} } } } }\n`;
    await this.project.commit({ 'address.yaml': lines });
  }

  async #store(word: string, seconds: number, visitor = this.#visitor): Promise<void> {
    await eventually(seconds, async () => {
      await this.app.write(visitor, wordOf(word));
      await this.#expect(visitor, word, 'release-');
    });
  }

  async #expect(visitor: Visitor, word: string, release = ''): Promise<void> {
    const text = await this.app.read(visitor, wordOf(word));
    const missing = [wordOf(word), release].find((one) => !text.includes(one));
    if (missing !== undefined) throw new ClaimError(`the answer has ${missing}`, text.slice(0, 1_000));
  }

  async #judge(column: Column, step: () => Promise<void>): Promise<void> {
    const { progress } = this.#bench;
    const began = progress.seconds;
    const fault = await step().then(() => undefined, messageOf);
    const cell = fault === undefined ? `yes, ${Math.round(progress.seconds - began)} s` : 'NO';
    if (fault !== undefined) this.#score.faults.push(`${column}: ${fault}`);
    this.cells.set(column, cell);
    const failed = this.failedRequests.get(column);
    if (failed !== undefined) progress.say(`${this.app.name}: ${column}: failed requests: ${failed}`);
    progress.say(
      `${this.app.name}: ${column}: ${cell}${fault !== undefined && this.#bench.verbose ? `\n${fault}` : ''}`,
    );
  }
}

/** No program says this by itself. */
const wordOf = (word: string): string => `${word}_note`;

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

function succeeded(ended: Ended): Ended {
  if (ended.code !== 0) throw new ClaimError('deploy succeeds', ended.transcript);
  return ended;
}

/** Whether the first plan of a command says that a service pauses, or that it gets requests before it is ready. */
function announcesPause({ stdout, transcript }: Pick<Ended, 'stdout' | 'transcript'>, service: string): boolean {
  const [entry = ''] = new RegExp(`^ +~ ${service} .*(\n {4,}.*)*`, 'm').exec(stdout) ?? [];
  return entry.includes('pauses until') || transcript.includes(`${service} has no healthcheck`);
}

/** Lists a command's warnings that a service is down, if all of the visitors' requests have failed for a long time. */
export function listTrueOutages(transcript: string, failures: Requests['failures']): readonly string[] {
  // Failures belong to one run if the same number of requests has succeeded before them.
  const runs = [...Map.groupBy(failures, ({ number }, index) => number - index).values()];
  const wasDown = runs.some((failed) => (failed.at(-1)?.at ?? 0) - (failed[0]?.at ?? 0) >= MIN_OUTAGE_MS);
  return wasDown ? (transcript.match(/^warning: \S+ has been down for .*/gm) ?? []) : [];
}

function linesOfWarning({ transcript }: Ended): string {
  const [, lines] = /^warning: .*\n(?:.+\n)*?(( +)services:\n(?:\2 .*\n)+)/m.exec(transcript) ?? [];
  if (lines === undefined) throw new ClaimError('a warning has the lines of an address', transcript);
  return lines;
}

/** Repeats a step until it succeeds. @throws its last error */
async function eventually(seconds: number, step: () => Promise<void>): Promise<void> {
  const deadline = performance.now() + seconds * 1_000;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    await sleep(3_000);
  }
}
