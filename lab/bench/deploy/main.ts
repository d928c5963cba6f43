import { parseArgs } from 'node:util';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { Progress } from '../../demo/progress.ts';
import type { Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { DEFAULT_PACE, paceNamed } from '../../region/paces.ts';
import { chooseLabSettings, LAPTOP_OPTIONS, parseRounds, setUpLaptop } from '../commands/laptop.ts';
import { median } from '../median.ts';
import { withLab } from '../with-lab.ts';
import { SITE_SPEC, Site } from './site.ts';

/**
 * Measures the time until a changed page answers: `npm run bench -- deploy [--rounds 10] [--pace ec2] [--verbose]`.
 * It also takes the options in ../commands/laptop.ts. `--delays` slows only Everswarm, so the ratio then means little.
 * `everswarm deploy` and Docker take turns with one service. Needs real engines, so root on Linux.
 */
const NAME = `bench-deploy-${process.pid}`;

const { values } = parseArgs({
  options: {
    ...LAPTOP_OPTIONS,
    rounds: { type: 'string', default: '10' },
    pace: { type: 'string', default: DEFAULT_PACE },
    verbose: { type: 'boolean' },
  },
});
const rounds = parseRounds(values.rounds);
const progress = new Progress(process.stdout, { coloured: false });

async function runBenchmark(directory: string, lab: Lab): Promise<void> {
  const laptop = await setUpLaptop({ name: NAME, directory, spec: SITE_SPEC, progress }, values);
  const site = await Site.create({ name: NAME, directory, lab, laptop, progress });
  const rows: (readonly number[])[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    // Each new task starts on the other machine, and only one of them must pull. So the order changes in each round.
    const first = round % 2 === 0 ? await site.withEverswarm() : undefined;
    const docker = await site.withDocker();
    const own = first ?? (await site.withEverswarm());
    if (values.verbose) progress.say(own.output.replace(/^/gm, '    '));
    progress.say(`round ${round}: everswarm ${own.seconds.toFixed(1)} s, Docker ${docker.seconds.toFixed(1)} s`);
    rows.push([own.seconds, docker.seconds, docker.seconds - docker.buildSeconds, own.seconds / docker.seconds]);
  }
  const header = ['ROUND', 'EVERSWARM', 'DOCKER', 'WITHOUT ITS BUILD', 'RATIO'];
  const medians = header.slice(1).map((_, column) => median(rows.map((row) => row[column] ?? 0)));
  const line = (name: string, row: readonly number[]) => [name, ...row.map((one) => one.toFixed(2))];
  progress.heading('Seconds until the changed page answers');
  progress.table(table(header, [...rows.map((row, at) => line(`${at + 1}`, row)), line('median', medians)]).join('\n'));
  site.close();
}

const settings = chooseLabSettings(values);
await withLab({ name: NAME, docker: DEFAULT_DOCKER, pace: paceNamed(values.pace), settings }, progress, runBenchmark);
