import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { parseLoadReport } from '../../../lib/controller/observe/reports/load-report.ts';
import { parseProbeReport } from '../../../lib/controller/observe/reports/probe-report.ts';
import { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { chooseLabSettings, LAPTOP_OPTIONS, parseRounds, setUpLaptop } from '../commands/laptop.ts';
import { median } from '../median.ts';
import { withLab } from '../with-lab.ts';

/**
 * Measures what ten times the services cost: `npm run bench -- size`. The services have no replicas, so two machines are
 * enough. Needs real engines, so root on Linux. It takes `--rounds`, and the options in ../commands/laptop.ts.
 */
const NAME = `bench-size-${process.pid}`;
const SPEC = `
cluster: size
network: { cidr: 10.78.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.78.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;
const SIZES = [30, 300];

const { values } = parseArgs({ options: { ...LAPTOP_OPTIONS, rounds: { type: 'string', default: '3' } } });
const rounds = parseRounds(values.rounds);
const progress = new Progress(process.stdout, { coloured: false });

/** With `dnsrr`, a service takes no IP address of the stack's network. */
function composeFile(services: number): string {
  const deploy = { replicas: 0, endpoint_mode: 'dnsrr', labels: { 'everswarm.drain': 'start-first' } };
  const entries = Array.from({ length: services }, (_, at) => [`app${at}`, { image: 'busybox', deploy }]);
  return JSON.stringify({ services: Object.fromEntries(entries) });
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const seconds: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const began = performance.now();
    await work();
    seconds.push((performance.now() - began) / 1000);
  }
  return median(seconds);
}

/** Runs the script of a document on the manager. @returns its instance id and the report */
async function report(stage: Stage, key: 'probe' | 'loads'): Promise<readonly [id: string, text: string]> {
  const [{ id = '' } = {}] = await stage.machines.running('managers');
  const { stdout } = await stage.engines.run(id, ['bash', '-c', documentScript(stage.deployed.cluster, key)]);
  return [id, stdout];
}

async function probe(stage: Stage, services: number): Promise<void> {
  const parsed = parseProbeReport((await report(stage, 'probe'))[1]);
  const seen = parsed.ok ? parsed.probe.services : parsed.reason;
  const found = typeof seen === 'object' ? seen.services.length : seen;
  if (found !== services) throw new Error(`The probe lists ${found} of ${services} services.`);
}

async function loads(stage: Stage): Promise<void> {
  const [id, text] = await report(stage, 'loads');
  if (parseLoadReport(text, id)?.isCut !== false) throw new Error(`The loads are incomplete: ${text.slice(0, 200)}`);
}

async function repair(stage: Stage): Promise<void> {
  const [{ id = '' } = {}] = await stage.machines.running('workers');
  await stage.kill(id);
  await progress.until('the worker is back', 300, async () => (await stage.shortfall()) === undefined || undefined);
}

async function runBenchmark(directory: string): Promise<void> {
  const laptop = await setUpLaptop({ name: NAME, directory, spec: SPEC, progress }, values);
  const { stage } = laptop;
  const everswarm = (folder: string, ...words: readonly string[]) => laptop.everswarm(words, join(directory, folder));
  const deploy = (stack: string) => everswarm(stack, 'deploy', stack, '--yes');
  const create = async (stack: string, services: number) => {
    await mkdir(join(directory, stack), { recursive: true });
    await writeFile(join(directory, stack, 'compose.yaml'), composeFile(services));
    await progress.during(`deploying ${stack}`, deploy(stack));
  };
  const results = new Map<string, readonly number[]>();
  await create('small', 1);
  for (const size of SIZES) {
    await create('large', size - 1);
    for (const [what, work] of [
      ['a probe', () => probe(stage, size)],
      ['the list of loads', () => loads(stage)],
      ['status', () => everswarm('.', 'status')],
      ['an unchanged deploy of one service', () => deploy('small')],
      ["a worker's repair", () => repair(stage)],
      ['an unchanged deploy of all others', () => deploy('large')],
    ] as const) {
      const seconds = await secondsOf(work);
      progress.say(`${what} at ${size} services: ${seconds.toFixed(2)} s`);
      results.set(what, [...(results.get(what) ?? []), seconds]);
    }
  }
  const rows = [...results].map(([what, [few = 0, many = 0]]) => [
    what,
    ...[few, many, many / few].map((one) => one.toFixed(2)),
  ]);
  progress.heading('Medians, in seconds');
  progress.table(table(['', ...SIZES.map((size) => `${size} SERVICES`), 'RATIO'], rows).join('\n'));
}

await withLab({ name: NAME, docker: DEFAULT_DOCKER, settings: chooseLabSettings(values) }, progress, runBenchmark);
