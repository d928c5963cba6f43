import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { deployedStage } from '../../lab/demo/deployed-stage.ts';
import type { WaitResult } from '../../lab/demo/progress.ts';
import { Progress } from '../../lab/demo/progress.ts';
import type { Stage } from '../../lab/demo/stage.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { waitForController } from './wait-for-controller.ts';

const SPEC = `
cluster: load
network: { cidr: 10.76.0.0/16 }
groups:
  managers: { flavor: swarm-manager, workloads: false, allocation: { logicalIds: [10.76.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: { min: 1, max: 3 } } }
`;

describe('tasks that reserve memory, on real engines with the newest Docker release', {
  skip: await unfitHost(),
}, () => {
  const lab = `load-${process.pid}`;
  const stateDirectory = defaultStateDirectory(lab);
  const progress = new Progress({ write: (text) => process.stderr.write(text) }, { coloured: false });
  let running: Lab | undefined;
  let stage: Stage;
  let directory: string;
  /** What a machine has, in MiB. */
  let memory: number;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-load-'));
    running = await startLab({
      name: lab,
      fleet: 'real',
      docker: 'newest',
      stateDirectory,
      progress: () => {},
      functionConcurrency: 2,
    });
    const spec = join(directory, 'swarm.yaml');
    await writeFile(spec, SPEC);
    stage = await deployedStage(lab, progress, { spec, output: join(stateDirectory, 'cdk.out') });
    memory = Math.floor(Number(await docker('info', '--format', '{{.MemTotal}}')) / 2 ** 20);
  });
  after(async () => {
    stage?.close();
    await running?.stop();
    await rm(stateDirectory, { recursive: true, force: true });
    await rm(directory, { recursive: true, force: true });
  });

  const docker = async (...words: readonly string[]) => stage.engines.onLeader(['docker', ...words]);
  const until = <T extends WaitResult>(what: string, look: () => Promise<T | undefined>) =>
    waitForController(stage, progress.until(what, 120, look));
  const create = (name: string, replicas: number, reserved: number) => {
    const options = ['--detach', '--no-resolve-image', '--network', 'host', '--stop-grace-period', '1s'];
    const sizes = ['--replicas', `${replicas}`, '--reserve-memory', `${reserved}m`];
    return docker('service', 'create', ...options, ...sizes, '--name', name, 'busybox', 'sleep', '1000000');
  };

  it('get a machine if they find none', async () => {
    // One fits on the first worker, and the other one on no machine.
    await create('web', 2, Math.floor(memory * 0.6));
    await until('both tasks run', async () => {
      const replicas = await docker('service', 'ls', '--format', '{{.Replicas}}');
      return replicas.trim() === '2/2' ? true : undefined;
    });
    const { records } = await stage.store.load();
    const { size, reason } = records.sizes?.get('workers') ?? {};
    assert.deepEqual([size, reason], [2, 'tasks of web found no room']);
  });

  it('get none if a machine is too small for them', async () => {
    await create('huge', 1, memory * 2);
    const unplaced = await until('the controller has seen it', async () => {
      const status = await stage.store.status();
      return status?.loads?.unplaced.find(({ service }) => service === 'huge');
    });
    assert.equal(unplaced.isHopeless, true);
    assert.equal((await stage.store.load()).records.sizes?.get('workers')?.size, 2);
  });
});
