import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { DeleteItemCommand, paginateScan } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { runCdk } from '../../lab/cdk.ts';
import { deployedStage, stageOf } from '../../lab/demo/deployed-stage.ts';
import { Progress } from '../../lab/demo/progress.ts';
import type { Stage } from '../../lab/demo/stage.ts';
import { deployStack } from '../../lab/deploy-stack.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;
const IDLE = { init: true, command: 'sleep 9999', deploy: { update_config: { monitor: '1s' } } };
const SMALL = { labels: { 'everswarm.size': '1G' } };
const TIMEOUT_SECONDS = 420;

function compose(web: object, volumes: object = {}) {
  return { 'compose.yaml': JSON.stringify({ services: { web: { ...IDLE, ...web } }, volumes }) };
}

const withVolume = (key: string, path: string, volume: object) =>
  compose({ image: 'busybox', volumes: [`${key}:${path}`] }, { [key]: volume });

async function expect(code: number, project: Project, line: string): Promise<string> {
  const ended = await project.everswarm(...line.split(' '));
  assert.equal(ended.code, code, ended.transcript);
  return ended.text;
}

describe('disks and stored secrets, on real engines', { skip: await unfitHost() }, () => {
  const name = `outlive-${process.pid}`;
  const stateDirectory = defaultStateDirectory(name);
  const [spec, assembly] = [join(stateDirectory, 'swarm.yaml'), join(stateDirectory, 'cdk.out')];
  const progress = new Progress({ write: (text) => process.stderr.write(text) }, { coloured: false });
  let directory = '';
  let lab: Lab;
  let stage: Stage;

  function projectOf(stack: string): Project {
    const setting = { stage, score: new Score(stack, stack), directory };
    return new Project({ ...setting, onEnded: ({ transcript }) => progress.say(`${stack}: ${transcript}`) }, stack);
  }

  async function deploysWithAll(): Promise<void> {
    const kept = projectOf('kept');
    await expect(0, kept, 'deploy --yes');
    assert.equal(await kept.exec('web', 'echo $KEY $(cat media/contract.pdf .keys/id)'), 'stored scan scan');
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-outlive-'));
    lab = await startLab({ name, fleet: 'real', stateDirectory, progress: () => {}, functionConcurrency: 2 });
    await writeFile(spec, SPEC);
    stage = await deployedStage(name, progress, { spec, output: assembly });
  });
  after(async () => {
    stage?.close();
    await lab?.stop();
    for (const path of [stateDirectory, directory]) await rm(path, { recursive: true, force: true });
  });

  it('outlive a restore of the Swarm to an earlier backup', async () => {
    const [kept, back] = [projectOf('kept'), projectOf('back')];
    await kept.commit({
      Dockerfile: 'FROM busybox\nWORKDIR /app\nCOPY . .\n',
      '.dockerignore': '.git\n.env\n',
      '.gitignore': '.env\n',
      '.env': 'KEY=stored\n',
      ...compose({ build: '.', env_file: '.env', volumes: ['.:/app'] }),
    });
    await back.commit(withVolume('data15', '/data', SMALL));
    await Promise.all([kept, back].map((project) => expect(0, project, 'deploy --yes')));
    await back.exec('web', 'echo stale > /data/rows; sync /data/rows');
    await stage.lab.post('backup', {}, z.object({}));

    await back.commit(withVolume('data16', '/data', SMALL));
    await expect(0, kept, 'secrets import kept .env --yes');
    await kept.write({ '.env': 'KEY=laptop\n' });
    await kept.exec('web', 'mkdir media .keys; echo scan | tee media/contract.pdf .keys/id');
    await Promise.all([
      expect(0, back, 'deploy --yes --skip back_data15'),
      expect(0, kept, 'volumes keep kept_web:/app/media kept_web:/app/.keys --size 1G --yes'),
    ]);
    await back.exec('web', 'echo newest > /data/rows; sync -f /data/rows');

    const plan = await expect(0, back, 'rescue restore --confirm demo');
    await progress.until('the Swarm is restored', TIMEOUT_SECONDS, async () => {
      const [{ records }, status] = await Promise.all([stage.store.load(), stage.store.status()]);
      return (records.recovery === undefined && status?.whole) || undefined;
    });
    const outdated = await back.everswarm('status');
    await Promise.all([expect(0, back, 'deploy --yes'), deploysWithAll()]);
    assert.match(plan, /back has changed .* release 1, without the disk of back_data16.* kept has changed/);
    assert.match(outdated.text, /2 outdated stacks.* back release 1 .*`everswarm deploy back` again/);
    assert.equal(await back.exec('web', 'cat /data/rows'), 'newest');
    assert.doesNotMatch((await back.everswarm('status')).text, /outdated/);
  });

  it('get no second writer by a moved mount', async () => {
    const other = projectOf('other');
    await other.commit(withVolume('back_data16', '/backup', { external: true }));
    await expect(0, other, 'deploy --yes');
    await other.commit(withVolume('back_data16', '/data', { external: true }));
    assert.match(await expect(2, other, 'deploy --yes --skip back_data16'), /has the data of back_web/);
  });

  it('outlive the service, also on a disk from a backup', async () => {
    const kept = projectOf('kept');
    await expect(0, kept, 'volumes backup kept_unnamed.web.app.media');
    await expect(0, kept, 'remove kept --yes');
    await expect(0, kept, 'volumes restore kept_unnamed.web.app.media --yes');
    await deploysWithAll();
  });

  it('outlive the service and their records in the table', async () => {
    await expect(0, projectOf('kept'), 'remove kept --yes');
    const [client, TableName] = [stage.clients.dynamodb, stage.deployed.table];
    for await (const { Items = [] } of paginateScan({ client }, { TableName })) {
      for (const { pk, sk } of Items) {
        if (pk && sk?.S?.includes('#kept')) await client.send(new DeleteItemCommand({ TableName, Key: { pk, sk } }));
      }
    }
    await deploysWithAll();
  });

  it('outlive cdk destroy, but a store that a person has left stays unused', async () => {
    const left = projectOf('left');
    await left.write({ '.env': 'KEY=stored\n', ...compose({ image: 'busybox', env_file: '.env' }) });
    await expect(0, left, 'secrets import left .env --yes');
    await expect(0, left, 'secrets remove left --all --yes');
    await left.write({ '.env': 'KEY=laptop\n' });

    const { endpoint } = lab;
    await progress.during('cdk destroy', runCdk(['destroy', '--force', '--app', assembly], { endpoint }));
    const outputs = await progress.during('cdk deploy', deployStack({ endpoint, assembly, onLine: () => {} }));
    stage.close();
    stage = await stageOf(name, spec, outputs);
    await Promise.all([deploysWithAll(), expect(0, left, 'deploy --yes')]);
    assert.equal(await left.exec('web', 'echo $KEY'), 'laptop');
  });
});
