import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { z } from 'zod';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { ClaimError, type Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import type { Lab } from '../../lab.ts';
import { MachineStateError } from '../../machines/real/machine.ts';
import { run } from '../../machines/real/run.ts';
import { socketOf } from '../volumes/client.ts';
import { Connection, DatabaseError } from '../volumes/connection.ts';
import { supplyPostgres } from '../volumes/postgres-image.ts';
import { processesNamed } from '../volumes/processes.ts';
import { STACK, type Versions } from './evidence.ts';

/** The cluster of the benchmark, with the app's project. */
export interface Shop {
  readonly lab: Lab;
  readonly stage: Stage;
  readonly progress: Progress;
  readonly folder: string;
  /** The versions that must run at the end of a round. */
  versions: Versions;
}

/** Makes a Git repository of the project, and deploys its first version. @throws ClaimError */
export async function openShop(shop: Shop): Promise<void> {
  await using _images = await supplyPostgres(shop.lab.name);
  await cp(join(import.meta.dirname, 'project'), shop.folder, { recursive: true });
  await writeFile(join(shop.folder, '.gitignore'), '.env\n');
  const git = ['-C', shop.folder, '-c', 'user.name=dev', '-c', 'user.email=dev@example.com'];
  for (const command of ['init', 'add --all', 'commit --message=first'])
    await run('git', [...git, ...command.split(' ')]);
  const code = await deploy(shop, {});
  if (code !== 0) throw new ClaimError('the first deployment succeeds', `exit code ${code}`);
  await query(shop, 'create table writes (number integer); create table work (who text, at timestamptz default now())');
}

/** Deploys the app, with other versions of some servers. @returns the exit code */
export async function deploy(shop: Shop, changes: Partial<Versions>, ...options: readonly string[]): Promise<number> {
  const { web, api } = { ...shop.versions, ...changes };
  await writeFile(join(shop.folder, '.env'), `WEB_VERSION=${web}\nAPI_VERSION=${api}\n`);
  return await everswarm(shop, 'deploy', '--yes', ...options);
}

/** Runs a command as a person does, and shows its output. @returns the exit code */
export async function everswarm({ stage, progress, folder }: Shop, ...words: readonly string[]): Promise<number> {
  const { code, stdout, stderr } = await runEverswarm(words, { ...stage.lab.state, cwd: folder });
  progress.say(`everswarm ${words.join(' ')}: exit code ${code}`);
  progress.quote(stdout + stderr);
  return code;
}

/** Returns what a command prints with `-o json`. @throws ClaimError if it prints nothing */
export async function readView<T>({ stage, folder }: Shop, command: string, shape: z.ZodType<T>): Promise<T> {
  const { stdout, stderr } = await runEverswarm([command, '-o', 'json'], { ...stage.lab.state, cwd: folder });
  if (stdout === '') throw new ClaimError(`everswarm ${command} answers`, stderr);
  return shape.parse(JSON.parse(stdout));
}

/** Asks the database through its Unix socket, which needs no network. @throws DatabaseError */
export async function query({ lab }: Shop, sql: string): Promise<readonly string[]> {
  const [server] = processesNamed(lab.name, 'postgres');
  if (server === undefined) throw new DatabaseError('no server runs');
  const connection = await Connection.open(socketOf(server));
  return await connection.query(sql).finally(() => connection.close());
}

export interface Container {
  readonly id: string;
  readonly service: string;
  readonly instanceId: string;
  /** True while the container waits for its first successful health check. */
  readonly isStarting: boolean;
}

/** Lists the containers of all machines that answer. */
export async function listContainers(shop: Shop): Promise<readonly Container[]> {
  const format = '{{.ID}} {{.Label "com.docker.swarm.service.name"}} {{.Status}}';
  // Docker's command line would start an engine that is stopped.
  const script = `systemctl is-active --quiet docker.service && docker ps --format '${format}'`;
  const containers: Container[] = [];
  for (const { id: instanceId } of await shop.stage.machines.running('managers')) {
    const lines = (await onMachine(shop, instanceId, ['sh', '-c', script])) ?? '';
    for (const [line, id = '', name = ''] of lines.matchAll(/^(\S+) (\S+) .*/gm))
      containers.push({ id, service: shortName(name), instanceId, isStarting: line.includes('starting') });
  }
  return containers;
}

/** Returns the output of a command on a machine, or `undefined` if the command fails or the machine is away. */
export async function onMachine(
  { lab }: Shop,
  instanceId: string,
  command: readonly string[],
): Promise<string | undefined> {
  if (!isReachable(lab, instanceId)) return undefined;
  const { code, stdout } = await lab.fleet.exec(instanceId, ['timeout', '20', ...command]);
  return code === 0 ? stdout : undefined;
}

export function isReachable({ fleet }: Lab, instanceId: string): boolean {
  try {
    return fleet.isReachable(instanceId);
  } catch (error) {
    // EC2 lists an instance before its machine boots, and after that machine is gone.
    if (error instanceof MachineStateError) return false;
    throw error;
  }
}

export function shortName(service: string): string {
  return service.replace(`${STACK}_`, '');
}
