import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { shellQuote } from '../../../lib/base/text/shell-words.ts';
import { type } from '../../cli/reader.ts';
import { PROGRAM } from '../../cli/run-everswarm.ts';
import { DEFAULT_SPEC } from '../deployed-stage.ts';
import { ClaimError, type Progress } from '../progress.ts';
import type { Stage } from '../stage.ts';
import { Site } from './site.ts';

const VOLUME = 'notes_data';
const DEPLOY_MS = 10 * 60_000;

/** The demo's app after its deployment. */
export interface DemoApp {
  readonly site: Site;
  /** The IP address of the machine that has the app's disk. */
  readonly diskAddress: string;
}

/**
 * Fills a folder with the app and with this repository's swarm.yaml, to which it adds a load balancer for the app's URL.
 * @returns the path of the new swarm.yaml
 */
export async function writeProject(folder: string): Promise<string> {
  await cp(join(import.meta.dirname, 'notes'), folder, { recursive: true });
  const spec = parseDocument(await readFile(DEFAULT_SPEC, 'utf8'));
  spec.set('ingress', {});
  const file = join(folder, 'swarm.yaml');
  await writeFile(file, spec.toString());
  return file;
}

/** Types `everswarm deploy` into a terminal, agrees to the plan, and shows what stays on that terminal's screen. */
export async function deployApp(stage: Stage, folder: string, progress: Progress): Promise<DemoApp> {
  let lastLine = '';
  const onOutput = (text: string): void => {
    lastLine = text.trim().split('\n').at(-1)?.trim() ?? '';
  };
  const deployed = type([process.execPath, PROGRAM, 'deploy'].map(shellQuote).join(' '), stage.lab.state, {
    cwd: folder,
    env: { ...withoutUserSettings(process.env), TERM: 'xterm', CI: '' },
    answers: new Map(),
    columns: progress.quoteWidth,
    onOutput,
    signal: AbortSignal.timeout(DEPLOY_MS),
  });
  progress.quote(await progress.during('everswarm deploy', deployed, () => lastLine));

  const { committed, records } = await stage.store.load();
  const balancer = committed?.deployment.ingress?.dnsName;
  const diskAddress = records.disks?.get(VOLUME)?.home;
  if (balancer === undefined) throw new ClaimError('the app has no URL', 'the cluster has no load balancer');
  if (diskAddress === undefined) throw new ClaimError('the app has no disk', `${VOLUME} is not recorded`);
  return { site: new Site(`http://${balancer}/`), diskAddress };
}

/** Variables such as AWS_PROFILE or COMPOSE_FILE would point the command to the user's own account or project. */
function withoutUserSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !/^(AWS|COMPOSE|EVERSWARM)_/.test(name)));
}
