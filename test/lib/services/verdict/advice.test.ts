import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TAG } from '../../../../lib/base/names.ts';
import { OperateError } from '../../../../lib/operate/errors.ts';
import type { ContainerRunner } from '../../../../lib/services/swarm/terminal/in-container.ts';
import { awsError } from '../../../support/fake-aws.ts';
import { createShopWorld } from '../../cli/commands/stacks/shop-world.ts';
import { createServicesWorld, task } from '../../cli/services-world.ts';
import { DATA, serving } from '../../controller/plan/disks/with-disk.ts';
import { DB, deploy } from '../rules/disks/samples.ts';
import { planned, service, serviceSpec, write } from '../samples.ts';

const COMPOSE = `services:
  db: { image: postgres, volumes: ["data:/data"] }
  web: { image: nginx:2 }
volumes: { data: }
`;
const [DATABASE = assert.fail()] = deploy([DB]).specs;
const HINT = /loses the writes since \d\d:\d\d:\d\d: everswarm rollback shop --restore shop_data/;
const WAY_BACK = /To return the whole stack to its previous deployment: everswarm rollback shop/;

interface Failure {
  readonly of: 'task' | 'step';
  /** The release that took the snapshot. @default this one */
  readonly takenBy?: string;
  /** AWS's error for the list of snapshots. */
  readonly refusal?: string;
  readonly step?: ContainerRunner['runOnce'];
}

/** Deploys a `web` with a release step, beside a database with a disk. */
async function failedDeployment({ of, takenBy, refusal, step }: Failure) {
  const next = serviceSpec('web', { image: 'nginx:2' });
  const change = write(
    'web',
    { ...next, Labels: { ...next.Labels, 'everswarm.release': './migrate' } },
    serviceSpec('web'),
  );
  const services = [service('db', { more: { Spec: DATABASE } }), service('web')];
  let isWritten = false;
  const paused = service('web', { more: { UpdateStatus: { State: 'paused', Message: 'update paused' } } });
  const runOnce: ContainerRunner['runOnce'] = async (...request) => {
    const { id } = JSON.parse(world.releases.of('shop')[0]?.Labels['everswarm.kept.about'] ?? '{}');
    const tags = { [TAG.cluster]: 'demo', [TAG.volume]: DATA, [TAG.stack]: 'shop', [TAG.release]: takenBy ?? id };
    world.snapshots.push({
      ...{ SnapshotId: 'snap-1', VolumeId: 'vol-a', VolumeSize: 10, State: 'pending' },
      StartTime: new Date(world.clock.now()),
      Description: `Before release 1 (${takenBy ?? id}) on demo, of vol-a. It expires.`,
      Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
    });
    if (refusal !== undefined) world.failures.set('DescribeSnapshotsCommand', awsError(refusal));
    if (step !== undefined) return await step(...request);
    return of === 'step' ? 1 : 0;
  };
  const world = await createServicesWorld(
    {
      plan: () =>
        planned([change], {
          services,
          facts: { tasks: ['db', 'web'].map((name) => task(name, 'running', { isOutdated: false })) },
        }),
      apply({ ids }) {
        isWritten ||= String(ids) !== '';
        return { done: ids };
      },
      state: () => ({
        services: isWritten ? [...services.slice(0, 1), paused] : services,
        tasks: [task('db'), task('web', isWritten ? 'failed' : 'running')],
      }),
    },
    { cluster: serving(), containers: { runOnce } },
  );
  for (const name of ['compose.yaml', `${process.cwd()}/compose.yaml`]) world.files.set(name, COMPOSE);
  const { exit, out, notes } = await world.runFor(3_600_000, 'deploy', 'shop', '--yes', '--no-rollback');
  const reads = world.actions().filter((action) => action === 'previous').length;
  return { exit, reads, text: [...out, ...notes].join(' ').replaceAll(/ +/g, ' ') };
}

describe('a failed deployment', () => {
  it('names the commands that return the code, and the code with its data', async () => {
    const { exit, text, reads } = await failedDeployment({ of: 'task' });
    assert.match(text, WAY_BACK);
    assert.match(text, HINT);
    assert.deepEqual([exit, reads], [1, 1]);
  });

  it('names the command for the data after a failed release step, which may have done a part of its work', async () => {
    const { exit, text } = await failedDeployment({ of: 'step' });
    assert.match(text, HINT);
    assert.equal(exit, 1);
  });

  const NO_PROGRAM = 'failed to create shim task: OCI runtime create failed: exec: "./migrate": no such file';
  for (const { what, wait, output, end, hasRun } of [
    { what: 'is ended while it has no machine', wait: 'no suitable node', end: 130, hasRun: false },
    { what: 'is ended while its image is pulled', wait: 'the task is preparing', end: 130, hasRun: false },
    { what: 'names a missing program', output: NO_PROGRAM, end: 127, hasRun: false },
    { what: 'is rejected by its machine', hasRun: false },
    { what: 'has waited, and is ended while it runs', wait: 'no suitable node', output: '', end: 130, hasRun: true },
    { what: 'misses a program in its script', output: 'sh: seed: not found', end: 127, hasRun: true },
    { what: 'runs, but whose output the engine refuses', output: '', hasRun: true },
  ]) {
    it(`offers ${hasRun ? 'a' : 'no'} restore after a release step that ${what}`, async () => {
      const step: ContainerRunner['runOnce'] = async (_, streams, waiting) => {
        if (wait !== undefined) waiting(wait);
        if (output !== undefined) {
          streams.noteContainer?.();
          await streams.write('errors', Buffer.from(output));
        }
        if (end === undefined) throw new OperateError('EngineRefused', 'the engine has refused', '');
        return end;
      };
      const { text } = await failedDeployment({ of: 'step', step });
      assert.equal(HINT.test(text), hasRun, text);
    });
  }

  it('offers no snapshot of another release', async () => {
    const { text } = await failedDeployment({ of: 'task', takenBy: 'another' });
    assert.match(text, WAY_BACK);
    assert.doesNotMatch(text, /--restore/);
  });

  for (const part of ['task', 'step'] as const) {
    it(`reports its failed ${part}, also if AWS doesn't list the snapshots`, async () => {
      const { exit, text } = await failedDeployment({ of: part, refusal: 'RequestLimitExceeded' });
      assert.match(text, part === 'task' ? WAY_BACK : /\.\/migrate/);
      assert.equal(exit, 1, text);
    });
  }
});

describe('a deployment of an unchanged service that has served', () => {
  for (const phase of ['pending', 'failed'] as const) {
    it(`advises ${phase === 'pending' ? 'no' : 'a'} rollback if its tasks are ${phase}`, async () => {
      const shop = await createShopWorld('services:\n  api: { image: nginx }\n');
      await shop.deploy();
      shop.giveImage('api', 'nginx:2');
      await shop.deploy();
      const desired = phase === 'pending' ? 'running' : 'shutdown';
      shop.hooks.onState = () => ({ tasks: [task('api', phase, { service: shop.service('api').id, desired })] });
      const { exit, text } = await shop.deploy('--timeout', '60s');
      assert.notEqual(exit, 0, text);
      assert.equal(text.includes('everswarm rollback shop'), phase === 'failed', text);
    });
  }
});
