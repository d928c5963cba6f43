import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '../../cli/usage-error.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { type Options, readOptions } from '../row-options.ts';
import { withLab } from '../with-lab.ts';
import { HELP } from './help.ts';
import { supply } from './images/images.ts';
import { playAll } from './play.ts';
import type { Row } from './rows/row.ts';
import { ROWS } from './rows/rows.ts';
import { reportText } from './score.ts';

/** Tries to lose data with `everswarm deploy`: `npm run bench -- data --help`. Needs real engines, so root on Linux. */
const NAME = `bench-data-${process.pid}`;
/** Both machines are homes, because all rows together need about as many disks as one home takes. */
const SPEC = `
cluster: data
network: { cidr: 10.83.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.83.0.10] } }
  workers: { flavor: swarm-worker, allocation: { logicalIds: [10.83.0.20] } }
`;

async function runBenchmark(
  { rows, verbose, docker }: Options<Row>,
  directory: string,
  progress: Progress,
): Promise<void> {
  progress.heading('Deploying');
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  for (const image of new Set(rows.map((row) => row.image)))
    await progress.during(`the machines get ${image.program} as ${image.name}`, supply(NAME, image, docker));

  progress.heading('Playing');
  const scores = await playAll(rows, { stage, progress, directory, verbose });
  stage.close();
  for (const { row, faults, falseAlarms } of scores) {
    for (const problem of [...faults, ...falseAlarms]) {
      progress.heading(`Wrong in ${row}`);
      progress.say(problem);
    }
  }
  progress.heading(`Results after ${Math.round(progress.seconds)} s`);
  progress.say(reportText(scores));
  if (scores.some(({ isRight }) => !isRight)) process.exitCode = 1;
}

try {
  const options = readOptions(process.argv.slice(2), ROWS, HELP);
  const progress = new Progress(process.stdout, { coloured: false });
  if (options.help) console.log(HELP);
  else
    await withLab({ name: NAME, docker: options.docker }, progress, (folder) =>
      runBenchmark(options, folder, progress),
    );
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
