import { MARIADB_SERVER, POSTGRES_SERVER, query, type Server } from '../databases.ts';
import { PGDATA } from '../images/images.ts';
import { outcomeOf } from '../project.ts';
import { deployChanged, RELEASE } from '../steps.ts';
import type { Row } from './row.ts';

const TABLES = 6;
const COUNT = "select count(*) from information_schema.tables where table_name like 'seeded%';";

interface Seeded {
  readonly server: Server;
  readonly folder: string;
  /** The statement that takes the time of one table. */
  readonly wait: string;
}

/** The health check has the times of MariaDB's own example. */
function composeOf({ server, folder }: Seeded): string {
  return `services:
  db:
    image: ${server.image.name}
    restart: always
    environment: { ${RELEASE} }
    healthcheck: { test: "${server.check}", start_period: 10s, interval: 10s, timeout: 5s, retries: 3 }
    volumes: ["data:${folder}", "./initdb:/docker-entrypoint-initdb.d:ro"]
volumes:
  data:
`;
}

function slowSeed(name: string, seeded: Seeded): Row {
  const { server, wait } = seeded;
  const seed = Array.from({ length: TABLES }, (_, at) => `create table seeded${at} (number integer);\n${wait};\n`);
  return {
    name,
    what: `seeds ${server.image.program} for a minute, with an ordinary health check`,
    image: server.image,
    async play(project) {
      const { score } = project.setting;
      await project.commit({ 'compose.yaml': composeOf(seeded), 'initdb/seed.sql': seed.join('') });
      score.did.push(outcomeOf(await project.correct('a first deployment')));
      score.did.push(`${await query(project, server, COUNT)} of ${TABLES} tables`);
      await deployChanged(project, 2);
      score.found(Number(await query(project, server, COUNT)), TABLES);
    },
  };
}

export const SLOW_SEEDS = [
  slowSeed('seed-postgres', { server: POSTGRES_SERVER, folder: PGDATA, wait: 'select pg_sleep(10)' }),
  slowSeed('seed-mariadb', { server: MARIADB_SERVER, folder: '/var/lib/mysql', wait: 'do sleep(10)' }),
];
