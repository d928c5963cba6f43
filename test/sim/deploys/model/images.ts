/** An image, and what its program does. */
export interface Image {
  readonly volumes: readonly string[];
  readonly command: string;
  /** @default / */
  readonly folder?: string;
  readonly variables?: Readonly<Record<string, string>>;
  /** The files with the writes that it acknowledges. `HOST` stands for its host name. */
  readonly data: readonly string[];
  /** Caches, logs and compiled files. */
  readonly scratch: readonly string[];
  /** What the image itself has. */
  readonly files?: readonly string[];
  /** The content of those of its files that are code, by path. @default its machine doesn't report code, as in 0.5.0 */
  readonly code?: Readonly<Record<string, string>>;
  /** Its pull takes longer than a plan waits. */
  readonly isSlow?: true;
  /** It ends at once if it finds one of these files or mounts, and no data of its own. */
  readonly refuses?: readonly string[];
}

export const HOST = 'HOST';
/** Stands for the host name up to its first dot. */
export const SHORT_HOST = `SHORT_${HOST}`;

const POSTGRES_17: Image = {
  volumes: ['/var/lib/postgresql/data'],
  command: 'postgres',
  variables: { PGDATA: '/var/lib/postgresql/data' },
  data: ['/var/lib/postgresql/data/PG_VERSION'],
  scratch: ['/run/postgresql/.s.PGSQL.5432.lock'],
};

/** Source: `docker_error_old_databases` in github.com/docker-library/postgres */
const POSTGRES_18: Image = {
  ...POSTGRES_17,
  volumes: ['/var/lib/postgresql'],
  variables: { PGDATA: '/var/lib/postgresql/18/docker' },
  data: ['/var/lib/postgresql/18/docker/PG_VERSION'],
  refuses: ['/var/lib/postgresql/PG_VERSION', '/var/lib/postgresql/data/PG_VERSION', '/var/lib/postgresql/data'],
};

const RABBITMQ: Image = {
  volumes: ['/var/lib/rabbitmq'],
  command: 'rabbitmq-server',
  data: [`/var/lib/rabbitmq/mnesia/rabbit@${SHORT_HOST}/schema.DAT`],
  scratch: ['/var/log/rabbitmq/rabbit.log'],
};

const NOTES: Image = { volumes: [], command: 'notes', data: ['/srv/data/notes.db'], scratch: ['/tmp/notes.pid'] };

const PULLED: Readonly<Record<string, Image>> = {
  'postgres:17': POSTGRES_17,
  'postgres:18': POSTGRES_18,
  'acme/pg:17': POSTGRES_17,
  'acme/pg:large': { ...POSTGRES_17, isSlow: true },
  'rabbitmq:4': RABBITMQ,
  'acme/broker:4': RABBITMQ,
  'acme/notes:1': NOTES,
  'acme/notes:2': { ...NOTES, volumes: ['/srv/data'] },
  'acme/notes:3': { ...NOTES, volumes: ['/srv/data'], data: [`/srv/data/node@${HOST}/notes.db`] },
  'acme/notes:large': { ...NOTES, volumes: ['/srv/data'], isSlow: true },
  'store:1': { volumes: [], command: 'store', data: ['/data/rows.db'], scratch: [] },
  'redis:7': { volumes: ['/data'], command: 'redis-server', data: ['/data/dump.rdb'], scratch: [] },
  'acme/cache:7': { volumes: ['/data'], command: 'redis-server', data: ['/data/dump.rdb'], scratch: [] },
  'nginx:1': { volumes: [], command: 'nginx', data: [], scratch: ['/var/cache/nginx/0/1', '/var/log/nginx/error.log'] },
  'acme/proxy:1': { volumes: ['/var/log/proxy'], command: 'proxy', data: [], scratch: ['/var/log/proxy/access.log'] },
};

export const isDatabaseServer = ({ command }: Image): boolean =>
  ['postgres', 'rabbitmq-server', 'redis-server'].includes(command);

const STATELESS: Image = { volumes: [], command: 'serve', data: [], scratch: [] };

/** What the registry has under a name. */
export function pulledImage(name: string): Image | undefined {
  return PULLED[name] ?? (/^(app|web|seed|nginx):/.test(name) ? STATELESS : undefined);
}

/** What the sources of a project build. */
export function builtImage({ volumes, data }: Pick<Image, 'volumes' | 'data'>): Image {
  const scratch = ['/app/__pycache__/main.pyc', '/app/logs/app.log', '/app/server.pid'];
  return { volumes, data, scratch, command: 'python main.py', folder: '/app', files: ['/app/main.py'] };
}
