import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { withLab } from '../with-lab.ts';
import type { Show } from './show.ts';
import { showClients } from './show-clients.ts';
import { showMachines } from './show-machines.ts';

/** Shows the roles of services on real engines: `npm run bench -- roles clients|machines [--docker oldest]`. */
const NAME = `bench-roles-${process.pid}`;
const SPEC = `
cluster: roles
network: { cidr: 10.76.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.76.0.10] }, workloads: false }
  workers: { flavor: swarm-worker, allocation: { size: 2 } }
buckets: { uploads: {} }
roles: { shop: { buckets: [uploads] }, other: {} }
`;
const SHOWS = new Map([
  ['clients', showClients],
  ['machines', showMachines],
]);

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { docker: { type: 'string', default: DEFAULT_DOCKER } },
});
const play = SHOWS.get(positionals.join(' '));
if (play === undefined) {
  console.error(`usage: npm run bench -- roles ${[...SHOWS.keys()].join('|')} [--docker oldest|newest]`);
  process.exit(2);
}
const docker = dockerRelease(values.docker);
const progress = new Progress(process.stdout, { coloured: false });

await withLab(
  { name: NAME, docker, settings: { longestSessionMilliseconds: 30_000 } },
  progress,
  async (folder, lab) => {
    const [spec, cwd] = [join(folder, 'swarm.yaml'), join(folder, 'shop')];
    await writeFile(spec, SPEC);
    await cp(join(import.meta.dirname, 'project'), cwd, { recursive: true });
    const stage = await deployedStage(NAME, progress, { spec, output: join(folder, 'cdk.out') });
    const everswarm: Show['everswarm'] = async (expected, ...words) => {
      const { code, stdout, stderr } = await runEverswarm(words, { ...stage.lab.state, cwd });
      assert.equal(code === 0 ? 'succeeds' : 'fails', expected, stdout + stderr);
      return stdout + stderr;
    };
    await play({ lab, stage, docker, progress, everswarm });
  },
);
