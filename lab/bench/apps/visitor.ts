import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClaimError } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { run } from '../../machines/real/run.ts';
import { ensureArchive } from '../debian-archive.ts';
import { NODE_WITH_NPM } from './images/images.ts';

/** Where a project answers. */
export interface Address {
  readonly host: string;
  readonly port: number;
  /** The name of the load balancer, for HTTP. @default HTTP goes to the port too */
  readonly balancer?: string | undefined;
}

const CURL = ['--silent', '--show-error', '--fail-with-body', '--include', '--noproxy', '*', '--max-time', '60'];
const CHAT_CLIENTS = join(import.meta.dirname, 'chat-clients.cjs');

/** Uses a project from outside its networks. Each method returns the output, and throws if the request fails. */
export class Visitor {
  readonly #stage: Stage;
  readonly #address: Address;

  constructor(stage: Stage, address: Address) {
    this.#stage = stage;
    this.#address = address;
  }

  curl(path: string, ...options: readonly string[]): Promise<string> {
    const { host, port, balancer } = this.#address;
    const to = (server: string) => [...CURL, ...options, '--header', `Host: ${host}`, `http://${server}${path}`];
    if (balancer !== undefined) return run('curl', to(balancer));
    return onManager(this.#stage, (address) => ['curl', ...to(`${address}:${port}`)]);
  }

  /** Connects 20 clients of socket.io. With a word, all of them must receive it. @returns the chat's history */
  async chat(word = ''): Promise<string> {
    const { host, balancer } = this.#address;
    if (balancer === undefined) {
      const command = `NODE_PATH=/var/clients node - "http://$HOST:$PORT" ${host} ${word}`;
      return await this.client(NODE_WITH_NPM.name, `${command} << 'END'\n${await readFile(CHAT_CLIENTS, 'utf8')}END`);
    }
    const packages = join(dirname(await ensureArchive(NODE_WITH_NPM.recipe)), 'clients');
    return await run('env', [
      `NODE_PATH=${packages}`,
      process.execPath,
      CHAT_CLIENTS,
      `http://${balancer}`,
      host,
      word,
    ]);
  }

  /** Runs a client's script in a container of its own. It finds the server in `$HOST` and `$PORT`. */
  client(image: string, script: string): Promise<string> {
    const words = [
      'docker',
      'run',
      '--rm',
      '--network=host',
      '--entrypoint=timeout',
      `--env=PORT=${this.#address.port}`,
    ];
    return onManager(this.#stage, (address) => [...words, `--env=HOST=${address}`, image, '30', 'sh', '-ec', script]);
  }
}

/** Runs a command on the first manager. @param command gets that manager's address @throws ClaimError */
export async function onManager(stage: Stage, command: (address: string) => readonly string[]): Promise<string> {
  const [manager] = await stage.machines.running('managers');
  if (manager === undefined) throw new ClaimError('a manager runs', 'none does');
  const words = command(manager.address);
  const { code, stdout, stderr } = await stage.engines.run(manager.id, words);
  if (code !== 0) throw new ClaimError(words.join(' '), `exit code ${code}\n${stdout}${stderr}`);
  return stdout;
}
