import { join } from 'node:path';
import type { DockerRelease } from '../../../machines/image/recipe.ts';
import { enterCommand } from '../../../machines/real/enter-command.ts';
import { run } from '../../../machines/real/run.ts';
import { type ArchiveRecipe, ensureArchive } from '../../debian-archive.ts';
import { processesNamed } from '../../volumes/processes.ts';

/** A real program with the habits of its official image, under a name that `deploy` doesn't know. */
export interface Image {
  readonly name: string;
  readonly program: string;
  readonly recipe: ArchiveRecipe;
  /** For `docker import --change`. */
  readonly settings: readonly string[];
}

function recipe(kind: string, packages: readonly string[], inputs: readonly string[] = []): ArchiveRecipe {
  const here = (file: string) => join(import.meta.dirname, file);
  return {
    kind: `data${kind}`,
    packages: [...packages, 'busybox-static'],
    script: here(`${kind}.sh`),
    inputs: ['common.sh', ...inputs].map(here),
  };
}

function server(command: string, folder: string): readonly string[] {
  return ['ENTRYPOINT ["docker-entrypoint.sh"]', `CMD ["${command}"]`, 'USER 999:999', `VOLUME ${folder}`];
}

export const PGDATA = '/var/lib/postgresql/data';

export const POSTGRES: Image = {
  name: 'acme/pgvector:15',
  program: 'PostgreSQL',
  recipe: recipe('postgres', ['postgresql-15'], ['postgres-entrypoint.sh']),
  settings: [...server('postgres', PGDATA), `ENV PGDATA=${PGDATA}`, 'STOPSIGNAL SIGINT'],
};

/** With `PATH=/conda/bin:/bin`, it is PostgreSQL 17. It needs `micromamba`. */
export const POSTGRES_15_AND_17: Image = {
  ...POSTGRES,
  name: 'postgres:15',
  recipe: recipe('upgrade', ['postgresql-15'], ['postgres-entrypoint.sh']),
  settings: [...POSTGRES.settings, 'ENV PG_MAJOR=15'],
};

export const MARIADB: Image = {
  name: 'acme/shop-sql:10',
  program: 'MariaDB',
  recipe: recipe('mariadb', ['mariadb-server'], ['mariadb-entrypoint.sh']),
  settings: server('mariadbd', '/var/lib/mysql'),
};

export const RABBITMQ: Image = {
  name: 'acme/broker:3',
  program: 'RabbitMQ',
  recipe: recipe('rabbitmq', ['rabbitmq-server', 'amqp-tools'], ['rabbitmq-entrypoint.sh']),
  settings: server('rabbitmq-server', '/var/lib/rabbitmq'),
};

/** The base of the images that `deploy` builds. */
export const SQLITE: Image = {
  name: 'acme/runtime:1',
  program: 'SQLite',
  recipe: recipe('sqlite', ['sqlite3']),
  settings: [],
};

/** Gives an image to the machines of a lab, because they can't reach a registry. */
export async function supply(
  lab: string,
  { name, recipe, settings: all }: Image,
  docker: DockerRelease,
): Promise<void> {
  // Docker 20.10 can't import this setting.
  const settings = all.filter((one) => docker !== 'oldest' || !one.startsWith('STOPSIGNAL'));
  const words = ['docker', 'import', ...settings.flatMap((one) => ['--change', one]), '-', name];
  await feedMachines(lab, await ensureArchive(recipe), words);
}

/** Runs a command on each machine of a lab, with a file of this computer as its input. */
export async function feedMachines(lab: string, file: string, words: readonly string[]): Promise<void> {
  await Promise.all(
    processesNamed(lab, 'systemd').map(({ pid }) => {
      const { command, args } = enterCommand(pid, words);
      return run('sh', ['-c', 'exec "$@" < "$0"', file, command, ...args]);
    }),
  );
}
