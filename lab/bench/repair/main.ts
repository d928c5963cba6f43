// `npm run bench -- repair [--rounds N] [--timeline] [FAULT…]`
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { FAULTS, type Fault } from '../../demo/faults.ts';
import { measureRepair } from '../../demo/heal.ts';
import { Payload } from '../../demo/payload.ts';
import { Progress } from '../../demo/progress.ts';
import { waitUntilControllerReportsWhole } from '../../demo/run-demo.ts';
import { measureScriptedRepair } from '../../demo/scripted-repair.ts';
import type { Stage } from '../../demo/stage.ts';
import type { Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { median } from '../median.ts';
import { withLab } from '../with-lab.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '3' }, timeline: { type: 'boolean', default: false } },
});
const rounds = z.coerce.number().int().positive().parse(values.rounds);
const faults = z.array(z.enum(FAULTS)).parse(positionals.length > 0 ? positionals : ['kill-worker']);
const name = `repair-${process.pid}`;
const progress = new Progress(process.stdout, { coloured: false, measures: true });

/** Prints the controller's events, and each command to a machine with the time that it took. */
async function showTimeline({ region }: Lab, stage: Stage, since: number): Promise<void> {
  const seconds = (milliseconds: number) => (milliseconds / 1000).toFixed(1);
  const commands = [...region.internals.ssm.commands.values()].flatMap(({ requestedAt, documentName, invocations }) =>
    [...invocations.values()].map(({ instanceId, progress: end }) => {
      const took = end.state === 'ended' ? `${seconds(end.at - requestedAt)} s` : end.state;
      return { at: requestedAt, text: `${documentName} on ${instanceId}: ${took}` };
    }),
  );
  const events = (await stage.store.events(50)).map((one) => ({ at: one.at, text: `${one.name}: ${one.reason}` }));
  const lines = [...commands, ...events].filter(({ at }) => at >= since).sort((a, b) => a.at - b.at);
  for (const { at, text } of lines) progress.say(`${seconds(at - since).padStart(5)}  ${text}`);
}

/** Returns the controller's time as a multiple of the script's time. */
async function compare(lab: Lab, stage: Stage, fault: Fault): Promise<number> {
  await waitUntilControllerReportsWhole(stage, progress);
  const began = Date.now();
  const { wholeSeconds } = await measureRepair(stage, fault, progress);
  if (values.timeline) await showTimeline(lab, stage, began);
  const script = await measureScriptedRepair(stage, fault, progress);
  const ratio = (wholeSeconds / script).toFixed(2);
  progress.heading(`${fault}: controller ${wholeSeconds.toFixed(1)} s, script ${script.toFixed(1)} s, ratio ${ratio}`);
  return wholeSeconds / script;
}

await withLab({ name, docker: DEFAULT_DOCKER }, progress, async (_directory, lab) => {
  const stage = await deployedStage(name, progress);
  await new Payload(stage).create(progress);
  const ratios = new Map<Fault, number[]>(faults.map((fault) => [fault, []]));
  for (let round = 0; round < rounds; round++) {
    for (const [fault, all] of ratios) all.push(await compare(lab, stage, fault));
  }
  for (const [fault, all] of ratios) progress.heading(`${fault}: the median ratio is ${median(all).toFixed(2)}`);
});
