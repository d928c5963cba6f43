import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { deployStack } from '../../deploy-stack.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { paceNamed } from '../../region/paces.ts';
import { synthesise } from '../../synthesise.ts';
import { SQLITE, supply } from '../data/images/images.ts';
import { Project } from '../data/project.ts';
import { Score } from '../data/score.ts';
import { withLab } from '../with-lab.ts';

const NAME = `outage-${process.pid}`;
const MANAGER = '10.42.0.10';
/** The lab's machines have this computer's processor, so the built image has it too. */
const [FAMILY, OTHER] = process.arch === 'arm64' ? ['t4g', 't3'] : ['t3', 't4g'];
const HELP = `Usage: npm run bench -- outage [--pace ec2|instant]

Deploys one machine with a built image and a disk into a lab. Replaces it with another instance type, and then with a
configuration that fails to boot. Needs root on Linux.

Exit codes: 0 the service came back with its data both times, 1 a check failed.`;

const PROJECT = {
  Dockerfile: `FROM ${SQLITE.name}\nCMD ["sh", "-c", "trap exit TERM; sleep infinity & wait"]\n`,
  'compose.yaml': 'services:\n  app:\n    build: .\n    volumes: [data:/data]\nvolumes:\n  data:\n',
};

const progress = new Progress(process.stdout, { coloured: false });

async function declare(directory: string, fields: string) {
  const spec = join(directory, 'swarm.yaml');
  const own = `flavor: swarm-manager, allocation: { logicalIds: [${MANAGER}] }`;
  const group = `{ ${own}, update: { healthySeconds: 3 }, ${fields} }`;
  await writeFile(spec, `cluster: one\nnetwork: { cidr: 10.42.0.0/16 }\ngroups:\n  managers: ${group}\n`);
  return { spec, output: join(directory, 'cdk.out') };
}

/** Accepts the outage, and waits until the service has its data on a later machine. */
async function replace(stage: Stage, project: Project): Promise<void> {
  const machine = async () => (await stage.machines.running('managers'))[0]?.id;
  const before = await machine();
  assert.equal((await project.everswarm('replace', MANAGER, '--yes')).code, 0);
  const orderedAt = progress.seconds;
  const task = 'docker exec "$(docker ps --quiet --filter name=notes_app)" cat /data/note';
  await progress.until('the service has its data on a new machine', 600, async () => {
    if ([before, undefined].includes(await machine())) return undefined;
    const note = await stage.engines.onAnyManager(['sh', '-c', task]).catch(() => '');
    return note.trim() === 'kept' || undefined;
  });
  progress.say(`the service was back ${Math.round(progress.seconds - orderedAt)} s after the order`);
}

async function play(stage: Stage, project: Project, directory: string): Promise<void> {
  const apply = async (fields: string) =>
    await project.everswarm('apply', '-f', (await declare(directory, fields)).spec, '--yes');
  const assembly = synthesise(await declare(directory, `instanceType: ${FAMILY}.medium`));
  await project.commit(PROJECT);
  assert.equal((await project.deploy()).code, 0);
  await project.exec('app', 'echo kept > /data/note');

  progress.heading('Another instance type');
  const outputs = await deployStack({ endpoint: stage.lab.state.endpoint, assembly: await assembly, onLine() {} });
  progress.say(`cdk deploy: ${outputs['YourMachine']}`);
  assert.match(outputs['YourMachine'] ?? '', /^NOT IN EFFECT YET/);
  for (const { text } of await Promise.all(['status', 'plan', 'doctor'].map((one) => project.everswarm(one))))
    assert.match(text, /a new configuration waits/i);
  await replace(stage, project);

  progress.heading('A configuration that fails to boot');
  await apply(`instanceType: ${FAMILY}.medium, initCommands: ["exit 1"]`);
  await replace(stage, project);
  assert.match((await project.everswarm('status')).text, /paused by controller/);
  await project.everswarm('backups');

  progress.heading('Another processor');
  await apply(`instanceType: ${OTHER}.small`);
  assert.match((await project.everswarm('replace', MANAGER, '--yes')).text, /another processor.*notes_app/);
}

async function benchmark(directory: string): Promise<void> {
  progress.heading('Deploying the cluster');
  const stage = await deployedStage(NAME, progress, await declare(directory, `instanceType: ${FAMILY}.small`));
  await supply(NAME, SQLITE, DEFAULT_DOCKER);
  const score = new Score('outage', SQLITE.program);
  const project = new Project({ stage, score, directory, onEnded: (ended) => progress.say(ended.transcript) }, 'notes');
  try {
    await play(stage, project, directory);
  } catch (error) {
    await project.everswarm('events');
    throw error;
  } finally {
    stage.close();
  }
}

const { values } = parseArgs({ options: { pace: { type: 'string', default: 'ec2' }, help: { type: 'boolean' } } });
if (values.help) console.log(HELP);
else await withLab({ name: NAME, docker: DEFAULT_DOCKER, pace: paceNamed(values.pace) }, progress, benchmark);
