import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { APPS } from '../../lab/bench/apps/apps.ts';
import { Judge } from '../../lab/bench/apps/judge.ts';
import type { Column } from '../../lab/bench/apps/trial.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { waitForController } from './wait-for-controller.ts';

/** The projects with their volumes. Their images need only a few of Debian's packages. */
const VOLUMES: Readonly<Record<string, string>> = {
  'slow-check': 'slow-check_data',
  'postgres-name': 'postgres-name_folder.pgdata',
  redis: 'redis_folder.data',
};

// The short form of `npm run judge:apps`.
describe('projects with real programs', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('faults');
  let directory = '';
  let judge: Judge;

  function assertPassed(...columns: readonly Column[]): void {
    const failed = judge.trials.filter(({ cells }) => columns.some((column) => !cells.get(column)?.startsWith('yes')));
    assert.deepEqual(
      failed.map(({ app }) => app.name),
      [],
      failed.map(({ app, faults }) => `${app.name}: ${faults.join('\n')}`).join('\n\n'),
    );
  }

  before(async () => {
    const { stage, progress } = get();
    directory = await mkdtemp(join(tmpdir(), 'everswarm-apps-'));
    const apps = APPS.filter(({ name }) => name in VOLUMES);
    judge = await Judge.create(apps, { stage, progress, directory, verbose: false }, DEFAULT_DOCKER);
    assert.equal(judge.trials.length, 3);
    await judge.supplyImages();
  });

  after(async () => {
    const { stage } = get();
    const removed = judge.trials.map(async ({ project }) => {
      await project.everswarm('remove', project.stack, '--yes');
      const { code, transcript } = await project.everswarm('volumes', 'delete', VOLUMES[project.stack] ?? '', '--yes');
      assert.equal(code, 0, transcript);
    });
    await waitForController(stage, Promise.all(removed));
    // Another suite has another image with one of these names.
    const running = (await stage.machines.all()).filter(({ state }) => state === 'running');
    const words = ['docker', 'rmi', '--force', ...judge.images.map(({ name }) => name)];
    await Promise.all(running.map(({ id }) => stage.engines.run(id, words)));
    await rm(directory, { recursive: true, force: true });
  });

  it('do their job, change nothing at a second deployment, and take an update', async () => {
    await judge.deployAndUpdate();
    assertPassed('Everswarm', 'unchanged', 'update');
  });

  it('have their data after their machines are killed', async () => {
    await judge.kill('managers');
    assertPassed('after a kill');
  });

  lastTests();
});
