import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Database, STACK, VOLUME } from '../../lab/bench/volumes/database.ts';
import { killHome } from '../../lab/bench/volumes/scenarios.ts';
import type { SwarmRole } from '../../lib/base/names.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';

/** Creates a service with a local volume. If that is empty, the service writes the name of its container there. */
const withLocal = (name: string, volume: string, role: SwarmRole) => [
  ...['docker', 'service', 'create', '--detach', '--name', name, '--constraint', `node.role==${role}`, '--init'],
  ...['--mount', `source=${volume},target=/data`, 'busybox', 'sh', '-c'],
  '[ -e /data/first ] || hostname > /data/first; exec sleep 1000000',
];

// The short form of `npm run bench -- volumes`.
describe('named volumes on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('faults');
  let directory = '';
  let database: Database;
  let first = '';

  /** What the volume of the service `old` says about its first container. */
  function firstOfOld(): Promise<string> {
    const { stage, progress } = get();
    const read = ['sh', '-c', 'docker exec "$(docker ps --quiet --filter name=^old)" cat /data/first'];
    return progress.until('the service old runs', 120, async () => {
      const running = (await stage.machines.all()).filter(({ state }) => state === 'running');
      const answers = await Promise.all(running.map(({ id }) => stage.engines.run(id, read)));
      return answers.find(({ code, stdout }) => code === 0 && stdout !== '')?.stdout;
    });
  }

  /** Deploys a service that has no name for its volume, and notes each of its versions there. */
  async function deployUnnamed(version: number): Promise<string> {
    const command = `[sh, -c, "echo ${version} >> /data/versions; exec sleep 1000000"]`;
    const compose = `services: { app: { image: busybox, init: true, command: ${command}, volumes: [/data] } }`;
    await writeFile(join(directory, 'plain.yaml'), compose);
    return await database.everswarm('deploy', 'plain', '-f', 'plain.yaml', '--yes');
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-volumes-'));
    database = await Database.create(get().stage, directory, get().progress);
  });

  after(async () => {
    await database?.[Symbol.asyncDispose]();
    await rm(directory, { recursive: true, force: true });
  });

  it('get a disk at the first deploy, or later with their data', async () => {
    const keep = async () => {
      await get().stage.engines.onLeader(withLocal('old', 'old_data', 'manager'));
      first = await firstOfOld();
      await database.everswarm('volumes', 'keep', 'old_data', '--yes');
    };
    const [plan, plain] = await Promise.all([database.deploy(), deployUnnamed(1), keep()]);
    assert.match(plain, /new disk for plain_unnamed\.app\.data/);
    assert.match(plan, /new disk for shop_data: 10 GiB/);
    assert.equal(await firstOfOld(), first);
  });

  it('never begin empty, even for a spec that knows no disk', async () => {
    const { stage, progress } = get();
    await stage.engines.onLeader(withLocal('stray', VOLUME, 'worker'));
    const list = ['docker', 'service', 'ps', '--no-trunc', '--format', '{{.CurrentState}} {{.Error}}', 'stray'];
    const tasks = await progress.until('a task has started or failed', 60, async () => {
      const found = await stage.engines.onAnyManager(list);
      return /^(Running|Failed|Rejected)/m.test(found) ? found : undefined;
    });
    assert.match(tasks, /everswarm\/disks\/shop_data.*no such file or directory/);
    await stage.engines.onLeader(['docker', 'service', 'rm', 'stray']);
  });

  it('keep every commit of PostgreSQL through a redeploy and a killed home', async () => {
    const { lost, commits } = await database.during(async () => {
      await Promise.all([database.deploy(2), deployUnnamed(2)]);
      assert.match(await database.everswarm('exec', 'plain_app', 'cat', '/data/versions'), /^1\n2\n/);
      await killHome(database);
    });
    assert.deepEqual(lost, []);
    assert.ok(commits > 1);
    assert.equal(await firstOfOld(), first);
  });

  it('outlive their services, until a person deletes them', async () => {
    const { stage } = get();
    await stage.engines.onLeader(['docker', 'service', 'rm', 'old', 'plain_app']);
    assert.match(await database.everswarm('remove', STACK, '--yes'), /shop_data/);
    const volumes = [VOLUME, 'old_data', 'plain_unnamed.app.data'];
    await Promise.all(volumes.map((volume) => database.everswarm('volumes', 'delete', volume, '--yes')));
    const managers = await stage.machines.running('managers');
    assert.deepEqual(
      managers.map(({ volumes }) => volumes.length),
      [1, 1, 1],
    );
  });

  lastTests();
});
