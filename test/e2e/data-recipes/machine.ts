/** The lab's only machine. Its Docker also runs the Compose projects that play the old server and the laptop. */

import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { COMPOSE, IMAGES } from '../../../lab/bench/apps/images/images.ts';
import { feedMachines, MARIADB, POSTGRES_15_AND_17, SQLITE, supply } from '../../../lab/bench/data/images/images.ts';
import { ensureArchive } from '../../../lab/bench/debian-archive.ts';
import { processesNamed } from '../../../lab/bench/volumes/processes.ts';
import { PROGRAM } from '../../../lab/cli/run-everswarm.ts';
import type { Stage } from '../../../lab/demo/stage.ts';
import { DEFAULT_DOCKER } from '../../../lab/machines/image/recipe.ts';
import { enterCommand } from '../../../lab/machines/real/enter-command.ts';
import { shellWord } from '../../../lib/base/text/shell-words.ts';

/** Has PostgreSQL's clients, but no `VOLUME`. */
export const APP_IMAGE = 'acme/app:1';
/** Has MariaDB's clients, but no `VOLUME`. */
export const MARIADB_CLIENT_IMAGE = 'acme/sql-client:1';
/** The folder on the machine with the Compose projects. */
export const HOME = '/srv/home';
const DOCKER_CONFIG = '/srv/compose';
export const ENTER_HOME = `export DOCKER_CONFIG=${DOCKER_CONFIG}; cd ${HOME}`;

/** Runs a script in a container. @returns its output */
export type Container = (script: string) => Promise<string>;

export async function onMachine(stage: Stage, script: string, ...words: readonly string[]): Promise<string> {
  const { command, args } = enterMachine(stage, ['sh', '-ec', script, 'sh', ...words]);
  return (await promisify(execFile)(command, args)).stdout.trim();
}

function enterMachine(stage: Stage, words: readonly string[]) {
  const [init] = processesNamed(stage.lab.state.name, 'systemd');
  if (init === undefined) throw new Error('The lab has no running machine.');
  return enterCommand(init.pid, words);
}

/** Reaches the running container with these labels directly, so that the judge doesn't rely on the judged commands. */
export function containerWith(stage: Stage, ...labels: readonly string[]): Container {
  const filters = labels.map((label) => `--filter label=${label}`).join(' ');
  return (script) => onMachine(stage, `docker exec "$(docker ps --quiet ${filters})" sh -ec "$1"`, script);
}

/** Gives the machine the images with real databases, and Docker Compose. */
export async function equipMachine(stage: Stage): Promise<void> {
  const lab = stage.lab.state.name;
  const servers = IMAGES.filter(({ name }) => name === 'redis:7' || name === 'mariadb:10.11');
  const app = { ...POSTGRES_15_AND_17, name: APP_IMAGE, settings: [] };
  const client = { ...MARIADB, name: MARIADB_CLIENT_IMAGE, settings: [] };
  await Promise.all([app, client, SQLITE, ...servers].map((image) => supply(lab, image, DEFAULT_DOCKER)));
  const settings = POSTGRES_15_AND_17.settings.flatMap((one) => ['--change', one]);
  await onMachine(stage, `docker commit "$@" $(docker create ${APP_IMAGE} sh) postgres:15`, ...settings);
  await onMachine(
    stage,
    `docker commit --change 'ENV PG_MAJOR=17 PATH=/conda/bin:/bin' $(docker create postgres:15) postgres:17
    docker tag postgres:17 postgres:17-bookworm`,
  );
  await installCompose(stage);
}

export async function installCompose(stage: Stage): Promise<void> {
  const unpack = `mkdir -p ${HOME} "$0" && tar -x -C "$0" && ln -s ../docker-compose "$0/cli-plugins"`;
  await feedMachines(stage.lab.state.name, await ensureArchive(COMPOSE), ['sh', '-c', unpack, DOCKER_CONFIG]);
}

/**
 * Writes the programs that the pages' commands call. `everswarm` is the real one, and answers its questions with yes.
 * `ssh` and `docker` reach the real Docker Compose. `aws` keeps a file in the stack's web server `outside` instead of S3.
 */
export async function writePrograms(stage: Stage, folder: string): Promise<void> {
  const { command, args } = enterMachine(stage, ['sh', '-c']);
  const enter = [command, ...args].map(shellWord).join(' ');
  const programs = {
    // A dry run asks nothing, and with --yes it would refuse a setting of which it otherwise warns.
    everswarm: `case "$*" in
  *--dry-run*) ;;
  deploy* | remove* | restart* | scale* | 'volumes restore'* | 'volumes delete'* | 'secrets import'*) set -- "$@" --yes ;;
esac
exec ${shellWord(process.execPath)} ${shellWord(PROGRAM)} "$@"`,
    ssh: `exec ${enter} "${ENTER_HOME}; $2"`,
    docker: `exec ${enter} '${ENTER_HOME}/$0; exec docker "$@"' "$STACK" "$@"`,
    aws: `[ "$2" != presign ] || exec echo "http://outside:8080/\${3##*/}"
exec ${enter} 'docker exec -i $(docker ps -qf "name=$0_outside") sh -c "cat > /tmp/$1"' "$STACK" "$3" < "$3"`,
  };
  await mkdir(folder, { recursive: true });
  for (const [name, script] of Object.entries(programs))
    await writeFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}
