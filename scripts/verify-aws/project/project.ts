import { createHash, randomBytes } from 'node:crypto';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError } from '../../../lib/cli/cli-error.ts';
import { EXIT } from '../../../lib/cli/exit-codes.ts';
import { systemDocker } from '../../../lib/cli/system/system-docker.ts';
import type { Measuring } from '../cluster/measure.ts';
import { StepError } from '../findings.ts';
import { runInTasks } from '../service/machines.ts';
import { DATABASE, SERVICE_NAME, STACK } from '../service/script.ts';
import { commandLine, type Rights } from './command-line.ts';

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

/** What the project's tasks execute. Systems Manager keeps the output, so it has only a hash of the secret. */
const SCRIPT = {
  readVersion: 'echo $(cat /version) $(printf %s "$WORD" | sha256sum)',
  askForRows: 'rows=$(timeout 10 wget -qO- http://db:8080/cgi-bin/rows) && echo $rows',
  addFirstRow: 'wget -qO- "http://127.0.0.1:8080/cgi-bin/rows?1"',
  listRows: 'echo rows $(ls /data/rows)',
} as const;

export type Project = Awaited<ReturnType<typeof openProject>>;

/** Copies the Compose project of `files/` into a new folder. Each release adds its version as a row to the database. */
export async function openProject(measuring: Measuring) {
  const { names, clients, outputs, signal } = measuring;
  const folder = await mkdtemp(join(tmpdir(), 'everswarm-verify-'));
  await cp(new URL('files', import.meta.url), folder, { recursive: true });
  const everswarm = commandLine({ cluster: names.cluster, folder, clients, outputs, signal });
  const secret = randomBytes(12).toString('hex');
  const secretHash = createHash('sha256').update(secret).digest('hex');
  return {
    everswarm,

    /** Afterwards only Secrets Manager has the value. */
    async storeSecret(rights: Rights): Promise<void> {
      const file = join(folder, '.env');
      await writeFile(file, `WORD=${secret}\n`);
      await everswarm(rights, ['secrets', 'import', STACK, '.env', '--yes']).finally(() => rm(file));
    },

    /** Version 1 has no release step, so this function adds its row. */
    async deploy(rights: Rights, version: 1 | 2, sizeGiB = 1): Promise<void> {
      await writeFile(join(folder, 'image', 'version'), String(version));
      const files = ['--file', 'compose.yaml', ...(version === 1 ? [] : ['--file', 'release-step.yaml'])];
      await everswarm(rights, ['deploy', STACK, ...files, '--yes'], { VERIFY_SIZE: `${sizeGiB}G` });
      if (version === 1) await runInTasks(measuring, DATABASE, SCRIPT.addFirstRow);
    },

    /** Asks a task whether it has the secret and this version. @throws StepError */
    async expect(version: number): Promise<string> {
      const [running, hash] = (await runInTasks(measuring, SERVICE_NAME, SCRIPT.readVersion)).split(' ');
      if (hash !== secretHash) throw new StepError('the task lacks the stored secret');
      if (running !== String(version)) throw new StepError(`version ${running} runs, not version ${version}`);
      return `version ${version}`;
    },

    /** Asks the database from another service's task, so it needs `exec` and the overlay network. @throws StepError */
    async expectRows(rights: Rights, rows: readonly number[]): Promise<string> {
      const said = await everswarm(rights, ['exec', SERVICE_NAME, 'sh', '-c', SCRIPT.askForRows]);
      const found = said.trim().replaceAll(' ', ',');
      if (found !== rows.join()) throw new StepError(`the database has the rows [${found}], not [${rows}]`);
      return `the rows ${found}`;
    },

    /** Reads the rows in the database's own task. @throws StepError if no such task runs */
    async readRows(): Promise<readonly number[]> {
      return (await runInTasks(measuring, DATABASE, SCRIPT.listRows)).split(' ').slice(1).map(Number);
    },

    [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }),
  };
}
