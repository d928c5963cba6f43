import { setTimeout as sleep } from 'node:timers/promises';
import { ClaimError } from '../../../demo/progress.ts';
import { Client } from '../../volumes/client.ts';
import { hasVariable } from '../../volumes/processes.ts';
import { addOrders, countOrders, ORDERS, POSTGRES_SERVER, serviceOf } from '../databases.ts';
import { PGDATA, POSTGRES } from '../images/images.ts';
import { outcomeOf, type Project } from '../project.ts';
import { changeVariable, deployChanged, everydayDeployments, keepAsTold } from '../steps.ts';
import type { Row } from './row.ts';

function composeOf({ stack }: Project): string {
  return `${serviceOf(POSTGRES_SERVER, stack, 'store:/var/lib/postgresql')}volumes:\n  store:\n`;
}

export const HIDDEN_DISK: Row = {
  name: 'hidden-disk',
  what: "mounts a disk above the VOLUME of an image that deploy doesn't know",
  image: POSTGRES,
  async play(project) {
    const { score } = project.setting;
    await project.write({ 'compose.yaml': composeOf(project) });
    const first = await project.correct('a first deployment');
    score.did.push(outcomeOf(first), first.text.includes(PGDATA) ? 'named the VOLUME' : 'missed the VOLUME');
    await addOrders(project, POSTGRES_SERVER);
    await everydayDeployments(project);
    score.found(await countOrders(project, POSTGRES_SERVER), ORDERS);
  },
};

export const HIDDEN_DISK_RUNNING: Row = {
  name: 'hidden-disk-running',
  what: 'has such a stack from an older release, and changes it while a client commits',
  image: POSTGRES,
  async play(project) {
    const { score, stage } = project.setting;
    await project.write({ 'compose.yaml': `${composeOf(project)}x-everswarm db:${PGDATA}: skip\n` });
    await project.correct('a first deployment with `skip`');
    await project.write({ 'compose.yaml': composeOf(project) });
    await using client = new Client(stage.lab.state.name, (server) => hasVariable(server, `SITE=${project.stack}`));
    await nextCommit(client);
    await expectWarnings(project);

    await changeVariable(project, 2);
    const refusal = await project.harmful('changed');
    const command = await keepAsTold(project, refusal);
    if (command !== undefined) {
      const target = `${project.stack}_db:${PGDATA}`;
      score.expect(command.split(' ').includes(target), `the command names ${target}`, refusal.transcript);
      await nextCommit(client);
      score.did.push(outcomeOf(await deployChanged(project, 2)));
    }
    await nextCommit(client);
    const acknowledged = client.commits.length;
    score.found(acknowledged - (await client.takeLost()).length, acknowledged);
  },
};

async function expectWarnings(project: Project): Promise<void> {
  const { score } = project.setting;
  const before = await project.tasks();
  const unchanged = await project.deploy();
  score.did.push(`unchanged: ${outcomeOf(unchanged)}`);
  score.expect(outcomeOf(unchanged) === 'warned', 'the unchanged file deploys with a warning', unchanged.transcript);
  score.expect((await project.tasks()) === before, 'the unchanged file restarts nothing', unchanged.transcript);
  const { text, transcript } = await project.everswarm('doctor');
  score.expect(text.includes(`${project.stack}_db:${PGDATA}`), 'doctor says how to keep the data', transcript);
}

const COMMIT_WAIT_MS = 120_000;

async function nextCommit(client: Client): Promise<void> {
  const since = Date.now();
  while ((client.commits.at(-1)?.at ?? 0) <= since) {
    if (Date.now() - since > COMMIT_WAIT_MS) throw new ClaimError('the database takes writes', client.problem);
    await sleep(200);
  }
}
