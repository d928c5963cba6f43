import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { runEverswarm } from '../../lab/cli/run-everswarm.ts';
import type { Stage } from '../../lab/demo/stage.ts';
import type { Ended } from '../support/command.ts';

/** Uses many fields, because Swarm stores most of them in another form. Each of them must look unchanged later. */
const COMPOSE = `
services:
  web:
    image: busybox
    command: [sleep, "1000000"]
    environment: { LEVEL: "\${LEVEL:-info}" }
    ports:
      - { target: 80, published: 8080 }
      - "8081:81/udp"
    secrets: [password]
    configs:
      - { source: motd, target: /etc/motd, mode: 0440 }
    volumes:
      - data:/data
      - { type: tmpfs, target: /cache, tmpfs: { size: 1000000 } }
      - /etc/hostname:/machine:ro
    healthcheck: { test: [CMD, "true"], interval: 5s }
    stop_grace_period: 1s
    hostname: web
    labels: { team: shop }
    deploy:
      replicas: 2
      labels: { tier: front }
      update_config: { parallelism: 2, delay: 1s }
      rollback_config: { order: start-first }
      restart_policy: { condition: on-failure, max_attempts: 9 }
      resources: { limits: { memory: 64M, cpus: "0.5" }, reservations: { memory: 4M } }
      placement: { constraints: [node.platform.os == linux], preferences: [{ spread: node.labels.zone }] }
  agent:
    image: busybox
    command: [sleep, "1000000"]
    stop_grace_period: 1s
    networks: [back]
    deploy: { mode: global }
networks:
  back: { driver: overlay, attachable: true }
secrets:
  password: { file: ./password.txt }
configs:
  motd: { file: ./motd.txt }
volumes:
  data: { labels: { everswarm.data: disposable } }
`;

/** A folder with a Compose file, in which a person runs `everswarm`. */
export class ServiceFolder implements AsyncDisposable {
  readonly #stage: Stage;
  readonly #path: string;

  private constructor(stage: Stage, path: string) {
    this.#stage = stage;
    this.#path = path;
  }

  static async create(stage: Stage): Promise<ServiceFolder> {
    const folder = new ServiceFolder(stage, await mkdtemp(join(tmpdir(), 'everswarm-services-')));
    await folder.write('compose.yaml', COMPOSE);
    await folder.write('password.txt', 'first');
    await folder.write('motd.txt', 'hello\n');
    return folder;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#path, { recursive: true, force: true });
  }

  /** Runs Git in the folder, and returns its output. */
  git(...words: string[]): string {
    const settings = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgSign=false'];
    return execFileSync('git', [...settings, ...words], { cwd: this.#path, stdio: 'pipe', encoding: 'utf8' }).trim();
  }

  async write(name: string, text: string): Promise<void> {
    await writeFile(join(this.#path, name), text);
  }

  /**
   * Runs the program as a person does.
   * @param onOutput called with all of standard output so far
   * @param signal kills the program
   */
  everswarm(
    words: readonly string[],
    options: {
      readonly env?: Readonly<Record<string, string>>;
      readonly input?: Readable;
      onOutput?(text: string): void;
      onNotes?(text: string): void;
      readonly signal?: AbortSignal;
    } = {},
  ): Promise<Ended> {
    return runEverswarm(words, { ...this.#stage.lab.state, cwd: this.#path, ...options });
  }

  /** Deploys the stack, checks its secret, and checks that nothing would change the second time. */
  async deployTwice(): Promise<void> {
    const first = await this.everswarm(['deploy', 'shop', '--yes']);
    assert.equal(first.code, 0, first.stdout + first.stderr);
    assert.deepEqual(await this.readInContainers('shop_web', '/run/secrets/password'), ['first', 'first']);
    const again = await this.everswarm(['deploy', 'shop']);
    assert.equal(again.code, 0, again.stdout + again.stderr);
    assert.match(again.stdout, /nothing to change/);
  }

  /** What the containers of a service read from a file, one text for each container. */
  async readInContainers(service: string, file: string): Promise<readonly string[]> {
    const { engines, machines } = this.#stage;
    const script = `for one in $(docker ps --quiet --filter label=com.docker.swarm.service.name=${service}); do
      docker exec $one cat ${file} && echo
    done`;
    const running = (await machines.all()).filter(({ state }) => state === 'running');
    const answers = await Promise.all(running.map(({ id }) => engines.run(id, ['sh', '-c', script])));
    return answers.flatMap(({ stdout }) => stdout.split('\n').filter((line) => line !== ''));
  }
}
