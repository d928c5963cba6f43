import { writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { withLab } from '../with-lab.ts';
import { writeDeclared } from './declared.ts';
import { type RollReport, rollText } from './report.ts';
import { resize } from './resize.ts';
import { roll } from './roll.ts';
import { measureScriptedReplacement } from './scripted-replacement.ts';
import { createService } from './service.ts';
import { ServiceCalls } from './service-calls.ts';

/**
 * Replaces three managers and four workers, then changes the number of managers to five and back, all under load.
 * Prints the measurements: `npm run bench -- roll [--report FILE] [--docker oldest|recent|newest] [--roll-only]`. Needs
 * real engines, so root on Linux.
 */
const NAME = 'bench-roll';

async function runBenchmark(
  directory: string,
  { report, 'roll-only': rollOnly = false }: { readonly report?: string; readonly 'roll-only'?: boolean },
  progress: Progress,
): Promise<void> {
  const [before, rolled, grown] = [
    await writeDeclared(directory, { managers: 3, instanceType: 't4g.small' }),
    await writeDeclared(directory, { managers: 3, instanceType: 't4g.medium' }),
    await writeDeclared(directory, { managers: 5, instanceType: 't4g.medium' }),
  ];
  progress.heading('Deploying');
  const stage = await deployedStage(NAME, progress, before);
  await createService(stage, progress);
  progress.heading('Changing the instance type of all machines');
  await using services = await ServiceCalls.start(stage, progress);
  const rolls = await roll(stage, rolled.spec, progress);
  const serviceCalls = await services.stop();
  progress.say(`${serviceCalls.failures} of ${serviceCalls.calls} calls between services failed`);
  if (rollOnly) {
    progress.say(`${rolls.seconds.toFixed(0)} s in all`);
    stage.close();
    return;
  }
  progress.heading('Changing from three managers to five and back');
  const resizes = [await resize(stage, 5, grown, progress), await resize(stage, 3, rolled, progress)];
  progress.heading('Replacing one manager by a script, for comparison');
  const floor = await measureScriptedReplacement(stage, progress);
  stage.close();
  const found: RollReport = { machines: 'real', roll: rolls, serviceCalls, floor, resizes };
  progress.heading('Figures');
  progress.say(rollText(found));
  if (report !== undefined) await writeFile(report, `${JSON.stringify(found, undefined, 2)}\n`);
}

const { values } = parseArgs({
  options: {
    report: { type: 'string' },
    docker: { type: 'string', default: DEFAULT_DOCKER },
    'roll-only': { type: 'boolean' },
  },
});
const progress = new Progress(process.stdout, { coloured: false, measures: true });
await withLab({ name: NAME, docker: dockerRelease(values.docker) }, progress, (directory) =>
  runBenchmark(directory, values, progress),
);
