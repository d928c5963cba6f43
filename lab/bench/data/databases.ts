import { type Image, MARIADB, POSTGRES, SQLITE } from './images/images.ts';
import type { Project } from './project.ts';
import { RELEASE } from './steps.ts';

/** An SQL database in a service. */
export interface Database {
  readonly image: Image;
  readonly service: string;
  /** Reads SQL from its input, prints only values, and fails at the first error. */
  readonly client: string;
}

export interface Server extends Database {
  /** A health check over TCP. */
  readonly check: string;
}

export const POSTGRES_SERVER: Server = {
  image: POSTGRES,
  service: 'db',
  client: 'psql --quiet --tuples-only --no-align --set ON_ERROR_STOP=1',
  check: 'pg_isready --host 127.0.0.1',
};

export const MARIADB_SERVER: Server = {
  image: MARIADB,
  service: 'db',
  client: 'mariadb --skip-column-names shop',
  check: 'mariadb-admin --host 127.0.0.1 ping',
};

export function sqliteAt(folder: string): Database {
  return { image: SQLITE, service: 'web', client: `{ mkdir -p ${folder} && sqlite3 -bail ${folder}/app.db; }` };
}

/** A Compose file up to its volumes. `SITE` tells the servers of a lab apart. */
export function serviceOf({ image, check }: Server, site: string, mount?: string): string {
  return `services:
  db:
    image: ${image.name}
    restart: always
    environment: { SITE: ${site}, ${RELEASE} }
    healthcheck: { test: "${check}", interval: 3s, start_period: 2m }
${mount === undefined ? '' : `    volumes: ["${mount}"]\n`}`;
}

export function query(project: Project, { service, client }: Database, sql: string): Promise<string> {
  return project.exec(service, `echo "${sql}" | ${client}`);
}

export const ORDERS = 100;
const TABLE = 'create table if not exists orders (number integer);';

/** Commits `ORDERS` rows. */
export async function addOrders(project: Project, database: Database): Promise<void> {
  const rows = Array.from({ length: ORDERS }, (_, number) => `(${number})`);
  await query(project, database, `${TABLE} insert into orders values ${rows.join()};`);
}

export async function countOrders(project: Project, database: Database): Promise<number> {
  return Number(await query(project, database, `${TABLE} select count(*) from orders;`));
}
