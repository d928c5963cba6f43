import { join } from 'node:path';
import { enterCommand } from '../../machines/real/enter-command.ts';
import { attempt } from '../../machines/real/run.ts';
import { ensureArchive } from '../debian-archive.ts';
import { processesNamed } from './processes.ts';
import { repeat } from './repeat.ts';

export const POSTGRES = 'postgres:15';

/** Returns the archive with the image's files. Builds it once, from Debian's packages. */
export function ensurePostgres(): Promise<string> {
  const script = join(import.meta.dirname, 'postgres-tree.sh');
  return ensureArchive({ kind: 'postgres', packages: ['postgresql-15', 'busybox-static'], script });
}

/** For `docker import --change`. */
export const POSTGRES_SETTINGS = [
  'CMD ["/bin/start"]',
  'USER 999',
  'STOPSIGNAL SIGINT',
  'VOLUME /var/lib/postgresql/data',
];
// Docker's command line would start an engine that is stopped.
const IMPORT = `systemctl is-active --quiet docker.service || exit
timeout 10 docker image inspect ${POSTGRES} > /dev/null 2>&1 ||
  timeout 60 docker import ${POSTGRES_SETTINGS.map((one) => `--change '${one}'`).join(' ')} - ${POSTGRES}`;

/** Gives the image to every machine of a lab, also to new ones, because they can't reach Docker Hub. */
export async function supplyPostgres(lab: string): Promise<AsyncDisposable> {
  const archive = await ensurePostgres();
  const supplied = new Set<string>();
  const supply = async (): Promise<void> => {
    const engines = new Set(processesNamed(lab, 'dockerd').map(({ instanceId }) => instanceId));
    const machines = processesNamed(lab, 'systemd').filter(
      ({ instanceId }) => engines.has(instanceId) && !supplied.has(instanceId),
    );
    await Promise.all(
      machines.map(async ({ pid, instanceId }) => {
        const { command, args } = enterCommand(pid, ['sh', '-c', IMPORT]);
        const { code } = await attempt('sh', ['-c', 'exec "$@" < "$0"', archive, command, ...args]);
        if (code === 0) supplied.add(instanceId);
      }),
    );
  };
  await supply();
  return repeat(500, supply);
}
