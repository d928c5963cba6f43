import { execFile } from 'node:child_process';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Progress } from '../../demo/progress.ts';
import { waitUntil } from '../../demo/scripted-repair.ts';
import { LAB_REGION, type Lab } from '../../lab.ts';
import { ensureDockerClient } from '../../machines/image/docker-client.ts';
import { findEngine } from '../../machines/real/engine.ts';
import { DEFAULT_CACHE_DIRECTORY } from '../../machines/real/fleet.ts';
import type { Laptop } from '../commands/laptop.ts';

export const SITE_SPEC = `
cluster: fast
network: { cidr: 10.77.0.0/16 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.77.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;
const HOST = 'shop.example.com';
/** Swarm watches an update only after the page has answered. So a short `monitor` changes no figure. */
const COMPOSE = `
services:
  web:
    build: .
    init: true
    ports: ['80']
    healthcheck: { test: 'wget -qO- http://127.0.0.1/' }
    deploy: { labels: { everswarm.host: ${HOST} }, update_config: { monitor: 2s } }
`;
const DOCKERFILE = 'FROM busybox\nCOPY index.html /www/\nCMD ["httpd", "-f", "-h", "/www"]\n';
const REGISTRY = `${LAB_REGION.account}.dkr.ecr.${LAB_REGION.region}.amazonaws.com`;
const ASK_MS = 50;
/** The lab's mesh looks for new tasks this often. A round that began in step with it would always meet the same delay. */
const MESH_MS = 1_000;
const PATIENCE_MS = 180_000;

interface Setting extends Laptop {
  /** With the sources. */
  readonly folder: string;
  /** The load balancer's name. */
  readonly balancer: string;
  /** The variables with which both sides build: one Docker, one engine, one cache. */
  readonly env: Readonly<Record<string, string>> & { readonly EVERSWARM_DOCKER: string };
}

/** A web server with one page, which is built into its image. Both sides change the same service. */
export class Site {
  readonly #setting: Setting;
  #versions = 0;

  private constructor(setting: Setting) {
    this.#setting = setting;
  }

  /** Deploys the first version. */
  static async create(given: {
    name: string;
    directory: string;
    lab: Lab;
    laptop: Laptop;
    progress: Progress;
  }): Promise<Site> {
    const { name, directory, lab, laptop, progress } = given;
    const [folder, home] = [join(directory, 'shop'), join(directory, 'docker')];
    const balancer = (await laptop.stage.store.load()).committed?.deployment.ingress?.dnsName;
    if (balancer === undefined) throw new Error('The cluster has no load balancer.');
    for (const path of [folder, home]) await mkdir(path);
    await writeFile(join(folder, 'compose.yaml'), COMPOSE);
    await writeFile(join(folder, 'Dockerfile'), DOCKERFILE);
    const { docker, buildx } = await ensureDockerClient(DEFAULT_CACHE_DIRECTORY);
    await symlink(dirname(buildx), join(home, 'cli-plugins'));
    const auth = btoa(`AWS:${lab.services.ecr.tokens.issue(undefined).password}`);
    await writeFile(join(home, 'config.json'), JSON.stringify({ auths: { [REGISTRY]: { auth } } }));
    const env = { EVERSWARM_DOCKER: docker, DOCKER_CONFIG: home, DOCKER_HOST: (await findEngine(name)) ?? '' };
    const site = new Site({ ...laptop, folder, balancer, env });
    await progress.during('the first deployment', site.withEverswarm());
    return site;
  }

  close(): void {
    this.#setting.stage.close();
  }

  /** From the start of the program. That is the one of the installed package. */
  async withEverswarm(): Promise<{ readonly seconds: number; readonly output: string }> {
    const { everswarm, folder, env } = this.#setting;
    return await this.#timed(() => everswarm(['deploy', '--yes'], folder, env));
  }

  /** Builds and pushes, and runs `docker service update` on the manager. It has signed in and connected before. */
  async withDocker(): Promise<{ readonly seconds: number; readonly buildSeconds: number }> {
    const { stage, folder, env } = this.#setting;
    const [manager] = await stage.machines.running('managers');
    const format = '{{.Spec.TaskTemplate.ContainerSpec.Image}}';
    const [name] = (await stage.engines.onLeader(['docker', 'service', 'inspect', '-f', format, 'shop_web'])).split(
      '@',
    );
    return await this.#timed(async () => {
      const began = performance.now();
      const digestFile = join(folder, '..', 'metadata.json');
      const build = ['buildx', 'build', '--push', `--tag=${name}`, '--provenance=false', '--cache-to=type=inline'];
      const options = { env: { ...process.env, ...env } };
      await promisify(execFile)(env.EVERSWARM_DOCKER, [...build, `--metadata-file=${digestFile}`, folder], options);
      const [digest] = /(?<="containerimage\.digest": *")[^"]+/.exec(await readFile(digestFile, 'utf8')) ?? [];
      const buildSeconds = (performance.now() - began) / 1000;
      const docker = ['docker', '--config', '/run/everswarm/docker'];
      const update = ['service', 'update', '--quiet', '--with-registry-auth', `--image=${name}@${digest}`, 'shop_web'];
      const { code, stderr } = await stage.engines.run(manager?.id ?? '', [...docker, ...update]);
      if (code !== 0) throw new Error(stderr);
      return { buildSeconds };
    });
  }

  /** One that still stops would take the processors from the next round. */
  async #runningTasks(): Promise<number> {
    if (this.#versions === 0) return 0;
    const words = ['docker', 'service', 'ps', '--format', '{{.CurrentState}}', 'shop_web'];
    return (await this.#setting.stage.engines.onLeader(words)).match(/^Running/gm)?.length ?? 0;
  }

  /** Changes the page and deploys it. @returns when the command has ended, with the seconds until the page answered */
  async #timed<T>(deploy: () => Promise<T>): Promise<T & { readonly seconds: number }> {
    await waitUntil('the former task has ended', async () => (await this.#runningTasks()) <= 1);
    await sleep(Math.random() * MESH_MS);
    this.#versions += 1;
    const page = `version ${this.#versions} of ${process.pid}`;
    await writeFile(join(this.#setting.folder, 'index.html'), page);
    const began = performance.now();
    const answered = async (): Promise<number> => {
      while ((await pageAt(this.#setting.balancer)) !== page) {
        if (performance.now() - began > PATIENCE_MS) throw new Error(`The address does not answer with "${page}".`);
        await sleep(ASK_MS);
      }
      return (performance.now() - began) / 1000;
    };
    const [result, seconds] = await Promise.all([deploy(), answered()]);
    return { ...result, seconds };
  }
}

/** @returns `undefined` without an answer */
function pageAt(balancer: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const options = { host: balancer, headers: { host: HOST }, agent: false, signal: AbortSignal.timeout(1_000) };
    get(options, (answer) => resolve(text(answer).catch(() => undefined))).on('error', () => resolve(undefined));
  });
}
