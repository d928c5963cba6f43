/** Programs that fail for a wrong command, health check or password, as the real ones do. */

import { spawnSync } from 'node:child_process';
import { containerOf, imageOf, variableOf } from '../../../../lib/services/docker/service-spec.ts';
import type { Request } from '../../../lib/services/release/managers.ts';
import { read } from '../model/container.ts';
import type { Swarm } from '../model/swarm.ts';
import type { Task } from '../model/task.ts';
import { PG } from './databases.ts';

/** The programs that the images have. */
const COMMANDS = ['serve', 'postgres', 'check'];

/** PostgreSQL keeps the password of its first start, unless somebody changes the password in the database. */
const passwords = new WeakMap<Swarm, string | undefined>();

/** Does what `\password` does in `psql`. */
export function changePassword(swarm: Swarm, password: string): void {
  passwords.set(swarm, password);
}

export const isLogin = (request: Request): boolean =>
  request.action === 'docker' && Object(request['words'])[0] === 'exec';

/** Runs a script in a real shell, with a `psql` that accepts only the default user and database, with their password. */
export function answerLogin(swarm: Swarm, request: Request) {
  const psql = 'psql() { [ "$PGUSER/$PGDATABASE/$PGPASSWORD" = "postgres//$KNOWN" ]; }\n';
  const input = psql + Buffer.from(`${request['input']}`, 'base64').toString();
  const env = { PATH: process.env['PATH'], KNOWN: passwords.get(swarm) };
  const { status, stdout, stderr } = spawnSync('sh', { input, env, encoding: 'utf8' });
  return { exitCode: status, stdout, stderr };
}

export function addStrictPrograms(swarm: Swarm): void {
  swarm.on('start', (task) => {
    const { spec, container } = task;
    const { Args, Healthcheck } = containerOf(spec);
    const command = Args?.[0] ?? 'serve';
    const isNewDatabase = imageOf(spec).startsWith('postgres:') && container && !read(container, `${PG}/PG_VERSION`);
    const login = variableOf(spec, 'DB_PASSWORD');
    if (!COMMANDS.includes(command)) return exit(task, 127);
    if (isNewDatabase) passwords.set(swarm, variableOf(spec, 'POSTGRES_PASSWORD'));
    const password = passwords.get(swarm);
    if (isNewDatabase && password === undefined) return exit(task, 1);
    if (login !== undefined && login !== password) return exit(task, 1);
    if (!COMMANDS.includes(Healthcheck?.Test?.[1] ?? 'check')) stayUnhealthy(task, Healthcheck?.StartPeriod ?? 0);
  });
}

function exit(task: Task, code: number): void {
  task.error = `task: non-zero exit (${code})`;
  task.program = { phaseAt: (age) => (age < 2 ? 'starting' : 'failed') };
}

/** The program works, and may write. Swarm kills it after the start period and three checks, 30 seconds apart. */
function stayUnhealthy(task: Task, startPeriodNs: number): void {
  task.program = {
    phaseAt(age) {
      if (age < startPeriodNs / 1e9 + 90) return 'starting';
      task.error = 'task: non-zero exit (137): dockerexec: unhealthy container';
      return 'failed';
    },
  };
}
