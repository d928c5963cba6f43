// `npm run bench -- commands [--rounds 5] [--verbose]`, and the options in laptop.ts, such as `--delays --timeline`.
// Counts the round trips of everyday commands, with four services on one machine behind a load balancer.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { Progress } from '../../demo/progress.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { median } from '../median.ts';
import { withLab } from '../with-lab.ts';
import { chooseLabSettings, LAPTOP_OPTIONS, parseRounds, setUpLaptop } from './laptop.ts';
import { countInRow } from './timeline.ts';

const NAME = `bench-commands-${process.pid}`;
const SPEC = `
cluster: daily
network: { cidr: 10.79.0.0/16 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.79.0.10] } }
`;
const SERVICES = ['web', 'api', 'worker', 'mail'];
const DEPLOY = ['deploy', '--yes'];

const { values } = parseArgs({
  options: { ...LAPTOP_OPTIONS, rounds: { type: 'string', default: '5' }, verbose: { type: 'boolean' } },
});
const rounds = parseRounds(values.rounds);
const progress = new Progress(process.stdout, { coloured: false });

/** Only `web` differs between the versions. */
function composeFile(version: number): string {
  const server = (name: string) => ({
    image: 'busybox',
    init: true,
    restart: 'always',
    command: ['sh', '-c', `echo ${name} has started | tee /tmp/index.html; exec httpd -f -h /tmp`],
  });
  const web = {
    ...server('web'),
    environment: { VERSION: `${version}` },
    ports: ['80'],
    healthcheck: { test: 'wget -qO- http://127.0.0.1/', interval: '2s' },
    deploy: { labels: { 'everswarm.host': 'shop.example.com' } },
  };
  return JSON.stringify({ services: { ...Object.fromEntries(SERVICES.map((name) => [name, server(name)])), web } });
}

const ROWS = [
  { what: 'a changed deploy', words: DEPLOY, shows: ['VERSION', 'shop answers'] },
  { what: 'an unchanged deploy', words: DEPLOY, shows: ['nothing to change'] },
  { what: 'ps', words: ['ps'], shows: [...SERVICES.map((name) => `shop_${name}`), 'shop.example.com'] },
  { what: 'logs', words: ['logs'], shows: SERVICES.map((name) => `${name} has started`) },
];

async function runBenchmark(directory: string): Promise<void> {
  const { everswarm } = await setUpLaptop({ name: NAME, directory, spec: SPEC, progress }, values);
  const folder = join(directory, 'shop');
  await mkdir(folder);
  await writeFile(join(folder, 'compose.yaml'), composeFile(0));
  await progress.during('the first deployment', everswarm(DEPLOY, folder));

  const results: { what: string; seconds: number; commands: number; calls: number }[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    await writeFile(join(folder, 'compose.yaml'), composeFile(round));
    for (const { what, words, shows } of ROWS) {
      const { output, seconds, trips } = await everswarm(words, folder);
      const missing = shows.find((text) => !output.includes(text));
      if (missing !== undefined) throw new Error(`The output of ${what} lacks "${missing}":\n${output}`);
      if (values.verbose) progress.table(output);
      progress.say(`round ${round}: ${what} took ${seconds.toFixed(1)} s`);
      results.push({ what, seconds, commands: countInRow(trips, 'command'), calls: countInRow(trips, 'call') });
    }
  }
  const rows = [...Map.groupBy(results, ({ what }) => what)].map(([what, all]) => [
    what,
    `${median(all.map(({ commands }) => commands))}`,
    `${median(all.map(({ calls }) => calls))}`,
    median(all.map(({ seconds }) => seconds)).toFixed(1),
  ]);
  progress.heading('Medians');
  progress.table(table(['', 'SSM COMMANDS IN A ROW', 'OTHER CALLS IN A ROW', 'SECONDS'], rows).join('\n'));
}

await withLab({ name: NAME, docker: DEFAULT_DOCKER, settings: chooseLabSettings(values) }, progress, runBenchmark);
