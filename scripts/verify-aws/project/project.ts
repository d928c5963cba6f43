import { randomBytes } from 'node:crypto';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError } from '../../../lib/cli/cli-error.ts';
import { EXIT } from '../../../lib/cli/exit-codes.ts';
import { systemDocker } from '../../../lib/cli/system/system-docker.ts';
import type { Measuring } from '../cluster/measure.ts';
import { StepError } from '../findings.ts';
import { SERVICE_NAME, STACK } from '../service/script.ts';
import { commandLine } from './command-line.ts';

/** Refuses a computer that can't build, before anything costs money. @throws CliError */
export async function checkDocker(): Promise<void> {
  // The lab's Docker has an engine only when the cluster runs.
  if (process.env['EVERSWARM_DOCKER']) return;
  for (const words of [['version'], ['buildx', 'version']]) {
    if ((await systemDocker(process.env).ask(words))?.code === 0) continue;
    const found = `the run builds an image, but \`docker ${words.join(' ')}\` fails`;
    throw new CliError(EXIT.failed, found, 'Install Docker with buildx, and start it.');
  }
}

const STATE = 'rows=$(timeout 10 wget -qO- http://db:8080/cgi-bin/rows) && echo "$WORD" "$(cat /version)" $rows';

export type Project = Awaited<ReturnType<typeof openProject>>;

/** Copies the Compose project of `files/` into a new folder. Each release adds its version as a row to the database. */
export async function openProject({ names: { cluster }, clients, outputs, signal }: Measuring) {
  const folder = await mkdtemp(join(tmpdir(), 'everswarm-verify-'));
  await cp(new URL('files', import.meta.url), folder, { recursive: true });
  const everswarm = commandLine({ cluster, folder, clients, outputs, signal });
  const secret = randomBytes(12).toString('hex');
  return {
    everswarm,

    /** Afterwards only Secrets Manager has the value. */
    async storeSecret(rights: 'deploy' | 'operate'): Promise<void> {
      const file = join(folder, '.env');
      await writeFile(file, `WORD=${secret}\n`);
      await everswarm(rights, ['secrets', 'import', STACK, '.env', '--yes']).finally(() => rm(file));
    },

    async deploy(version: number, sizeGiB = 1): Promise<void> {
      await writeFile(join(folder, 'image', 'version'), String(version));
      await everswarm('deploy', ['deploy', STACK, '--yes'], { VERIFY_SIZE: `${sizeGiB}G` });
    },

    /** Asks a task whether it has the secret, this version, and the rows up to it. @throws StepError */
    async expect(version: number): Promise<string> {
      const said = await everswarm('deploy', ['exec', SERVICE_NAME, 'sh', '-c', STATE]);
      const [word, running, ...rows] = said.trim().split(' ');
      if (word !== secret) throw new StepError('the task lacks the stored secret');
      const found = `version ${running} with the rows ${rows.join()}`;
      const wanted = `version ${version} with the rows ${Array.from({ length: version }, (_, index) => index + 1)}`;
      if (found !== wanted) throw new StepError(`${found}, not ${wanted}`);
      return found;
    },

    [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }),
  };
}
