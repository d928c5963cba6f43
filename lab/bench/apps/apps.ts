import { ClaimError } from '../../demo/progress.ts';
import type { Visitor } from './visitor.ts';

export const QUEUE_ENDS = ['database', 'app'] as const;
export type QueueEnd = (typeof QUEUE_ENDS)[number];

/** A folder in `projects`, and how people use it. One of its files has the text `release-1`, which an update changes. */
export interface App {
  readonly name: string;
  readonly what: string;
  /** The published port. */
  readonly port: number;
  /** The service that gets an address at the load balancer. @default none, because the project speaks no HTTP */
  readonly web?: string;
  /** That service can't work in a cluster, so the lines of a warning must give the address. @default false */
  readonly isWarned?: true;
  /** The service with the app's code, which a bad release makes crash. @default `web` */
  readonly server?: string;
  /** Its servers have health checks and no volumes, and stop gracefully. So no request may fail. @default false */
  readonly isSeamless?: true;
  /** The services that must never run twice. @default none */
  readonly singletons?: readonly string[];
  /** How many disks its data needs. @default 1 */
  readonly disks?: number;
  /** The services at the two ends of a job queue, whose machines lose their power one at a time. @default none */
  readonly queue?: Readonly<Record<QueueEnd, string>>;
  /** Stores a word, as a user would. */
  write(visitor: Visitor, word: string): Promise<unknown>;
  /** @returns a text with the release, and with the word if the project has it */
  read(visitor: Visitor, word: string): Promise<string>;
}

type Job = Pick<App, 'write' | 'read'>;

const json = (body: unknown) => ['--header', 'Content-Type: application/json', '--data', JSON.stringify(body)];

/** An upload needs both the database and the folder. */
const UPLOADS: Job = {
  async write(visitor, word) {
    const form = 'weblog_title=Blog&user_name=ada&admin_password=pw&admin_password2=pw&admin_email=ada@example.com';
    await visitor.curl('/wp-admin/install.php?step=2', '--data', form);
    const member = (name: string, value: string) => `<member><name>${name}</name><value>${value}</value></member>`;
    const file = `<struct>${member('name', `${word}.txt`)}${member('bits', `<base64>${btoa(word)}</base64>`)}</struct>`;
    const values = ['1', 'ada', 'pw', file].map((value) => `<param><value>${value}</value></param>`).join('');
    const call = `<methodCall><methodName>wp.uploadFile</methodName><params>${values}</params></methodCall>`;
    await visitor.curl('/xmlrpc.php', '--data', call);
  },
  async read(visitor, word) {
    const list = (await visitor.curl('/?rest_route=/wp/v2/media')).replaceAll('\\/', '/');
    const [path = '/'] = new RegExp(`/wp-content/uploads/[\\d/]+${word}\\.txt`).exec(list) ?? [];
    return `${list.split('\r\n\r\n', 1).join()}\n${await visitor.curl(path)}`;
  },
};

const NOTES: Job = {
  write: (visitor, word) => visitor.curl(`/${word}`, '--request', 'POST'),
  read: (visitor) => visitor.curl('/'),
};

/** The upload and the built CSS count only if nginx serves them, because Laravel has no routes for them. */
const LARAVEL: Job = {
  write: (visitor, word) => visitor.curl('/', '--form', `file=${word};filename=${word}.txt`),
  async read(visitor, word) {
    const page = await visitor.curl('/');
    findIn(page, /scheduled at/, 'the scheduler has run its task');
    const upload = findIn(page, new RegExp(`/storage/${word}\\.txt`), "the queue's worker has listed the upload");
    const style = await visitor.curl(findIn(page, /\/build\/assets\/[\w-]+\.css/, 'the page links to the built CSS'));
    findIn(style, /^Content-Type: text\/css/im, 'nginx serves the built CSS');
    return `${style}${await visitor.curl(upload)}`;
  },
};

const VITE: Job = {
  write: (visitor, word) => visitor.curl('/api/notes', '--data', word),
  async read(visitor) {
    const page = await visitor.curl('/');
    const bundle = await visitor.curl(findIn(page, /\/assets\/[\w-]+\.js/, 'the page links to its bundle'));
    findIn(bundle, /https:\/\/vite\.example\.com\/api/, "the bundle has its API's URL");
    return `${bundle}${await visitor.curl('/api/notes')}`;
  },
};

/** @returns the first match @throws ClaimError if the text has none */
function findIn(text: string, pattern: RegExp, claim: string): string {
  const [match] = pattern.exec(text) ?? [];
  if (match === undefined) throw new ClaimError(claim, text.slice(0, 2_000));
  return match;
}

const PSQL = 'psql "postgres://shop:secret@$HOST:$PORT/shop" --set ON_ERROR_STOP=1';
const MARIADB = 'mariadb --host "$HOST" --port "$PORT" --user shop --password=secret shop --execute';
const REDIS = 'redis-cli -e -h "$HOST" -p "$PORT"';
const RABBIT = ['--user', 'shop:secret'];

/** The slowest come first. */
export const APPS: readonly App[] = [
  {
    name: 'laravel',
    what: "the manual's Laravel behind nginx, with built CSS, uploads, a queue, a scheduler and MariaDB",
    port: 8000,
    disks: 2,
    web: 'nginx',
    server: 'app',
    singletons: ['queue', 'scheduler', 'db'],
    ...LARAVEL,
  },
  {
    name: 'vite',
    what: "the manual's Vite monorepo, whose build needs its API's URL and a secret",
    port: 8080,
    web: 'web',
    isSeamless: true,
    ...VITE,
  },
  {
    name: 'socket-io',
    what: "the manual's socket.io with two replicas and Redis",
    port: 8115,
    web: 'web',
    isSeamless: true,
    singletons: ['redis'],
    write: (visitor, word) => visitor.chat(word),
    read: async (visitor) => `${await visitor.curl('/')}${await visitor.chat()}`,
  },
  {
    name: 'rails',
    what: "the manual's Rails with PostgreSQL, whose migration is a release step",
    port: 3000,
    web: 'web',
    isSeamless: true,
    singletons: ['db'],
    ...NOTES,
  },
  {
    name: 'django',
    what: 'Django from a Dockerfile, with nginx, a Celery worker, PostgreSQL and Redis',
    port: 8103,
    disks: 3,
    web: 'nginx',
    server: 'web',
    singletons: ['worker', 'db', 'redis'],
    write: (visitor, word) => visitor.curl('/', '--data', `item=${word}`),
    read: async (visitor, word) => `${await visitor.curl(`/media/${word}`, '--head')}${await visitor.curl('/')}`,
  },
  {
    name: 'frontend-api',
    what: 'a Node.js frontend with a separate API, a scheduler and PostgreSQL',
    port: 8113,
    web: 'frontend',
    server: 'api',
    isSeamless: true,
    singletons: ['reminders', 'db'],
    ...NOTES,
  },
  {
    name: 'queue',
    what: 'a Node.js worker that holds a lock in PostgreSQL, and waits for jobs with LISTEN',
    port: 8114,
    web: 'web',
    singletons: ['worker', 'db'],
    queue: { database: 'db', app: 'worker' },
    ...NOTES,
  },
  {
    name: 'postgres-seed',
    what: 'PostgreSQL with a seed, a plain pg_isready, and a migration that waits for it',
    port: 8105,
    web: 'api',
    ...NOTES,
  },
  { name: 'restarts', what: 'a Node.js app that restarts until PostgreSQL is ready', port: 8112, web: 'app', ...NOTES },
  {
    name: 'slow-check',
    what: 'nginx in front of an app with a check every 90 s',
    port: 8111,
    web: 'nginx',
    server: 'app',
    isSeamless: true,
    singletons: ['redis'],
    write: (visitor, word) => visitor.curl(`/SADD/notes/${word}`),
    read: async (visitor) => `${await visitor.curl('/')}${await visitor.curl('/SMEMBERS/notes')}`,
  },
  {
    name: 'rabbitmq',
    what: 'RabbitMQ with a durable queue and no hostname',
    port: 8109,
    web: 'rabbitmq',
    async write(visitor, word) {
      await visitor.curl('/api/queues/%2f/orders', ...RABBIT, '--request', 'PUT', ...json({ durable: true }));
      const message = { properties: { delivery_mode: 2 }, routing_key: 'orders', payload_encoding: 'string' };
      await visitor.curl('/api/exchanges/%2f/amq.default/publish', ...RABBIT, ...json({ ...message, payload: word }));
    },
    async read(visitor) {
      const peek = json({ count: 100, ackmode: 'ack_requeue_true', encoding: 'auto' });
      const messages = await visitor.curl('/api/queues/%2f/orders/get', ...RABBIT, ...peek);
      return `${messages}${await visitor.curl('/api/overview', ...RABBIT)}`;
    },
  },
  { name: 'wordpress', what: 'WordPress and MariaDB', port: 8101, disks: 2, web: 'wordpress', ...UPLOADS },
  {
    name: 'wordpress-git',
    what: 'the same with ./wp-content in Git',
    port: 8102,
    disks: 2,
    web: 'wordpress',
    ...UPLOADS,
  },
  {
    name: 'node-red',
    what: 'Node-RED with flows.json in Git',
    port: 8104,
    web: 'node-red',
    write: (visitor, word) => visitor.curl('/flow', ...json({ label: word, nodes: [] })),
    read: async (visitor) => `${await visitor.curl('/')}${await visitor.curl('/flows')}`,
  },
  {
    name: 'traefik',
    what: "Traefik with Docker's provider, in front of nginx",
    port: 8110,
    web: 'traefik',
    server: 'files',
    isWarned: true,
    write: (visitor, word) => visitor.curl(`/${word}`, '--request', 'PUT', '--data', word),
    read: async (visitor, word) => `${await visitor.curl('/')}${await visitor.curl(`/${word}`)}`,
  },
  {
    name: 'mariadb',
    what: 'MariaDB with a seed that outlasts its check',
    port: 8107,
    write: (visitor, word) => visitor.client('mariadb:10.11', `${MARIADB} "insert into notes values ('${word}')"`),
    read: (visitor) => visitor.client('mariadb:10.11', `${MARIADB} 'select @@report_host; select * from notes'`),
  },
  {
    name: 'postgres-name',
    what: 'PostgreSQL with the check pg_isready -h db',
    port: 8106,
    write: (visitor, word) => visitor.client('postgres:15', `${PSQL} -c 'create table if not exists ${word} ()'`),
    read: (visitor) => visitor.client('postgres:15', `${PSQL} -c 'show cluster_name' -c '\\dt'`),
  },
  {
    name: 'redis',
    what: 'Redis with redis.conf in /data',
    port: 8108,
    write: (visitor, word) => visitor.client('redis:7', `${REDIS} sadd notes ${word}`),
    read: (visitor) => visitor.client('redis:7', `${REDIS} config get syslog-ident; ${REDIS} smembers notes`),
  },
];
