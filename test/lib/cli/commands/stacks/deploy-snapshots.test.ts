import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import type { DiskRecord } from '../../../../../lib/cluster/disks/records.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import type { DiskSettings } from '../../../../../lib/spec/spec.ts';
import { wholeCluster } from '../../../../support/cluster.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { DB, deploy, FIRST, recordsOf, specOf } from '../../../services/rules/disks/samples.ts';
import { planned, service, write } from '../../../services/samples.ts';
import { createServicesWorld } from '../../services-world.ts';

const COMPOSE = `services:
  db: { image: postgres, volumes: ["data:/data"] }
  cache: { image: redis }
  migrate: { image: shop }
  web: { image: shop, depends_on: { migrate: { condition: service_completed_successfully } } }
volumes: { data: }
`;
const [RUNNING = assert.fail()] = deploy([DB]).specs;
const withImage = (spec: ServiceSpec, Image: string): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate?.ContainerSpec, Image } },
});
const NEW_DB = write('db', withImage(DB, 'postgres:99'), RUNNING);
const NEW_CACHE = write('cache', withImage(specOf('cache', []), 'redis:99'), specOf('cache', []));

/** Deploys one change to a stack whose `db` has a disk. */
async function deployed(
  change: ReturnType<typeof write>,
  options: {
    volumes?: DiskSettings;
    refusal?: string;
    /** How many snapshots EC2 refuses. @default all */
    refusals?: number;
    flush?: object;
    disk?: Partial<DiskRecord>;
    silentCall?: string;
  } = {},
) {
  const cluster = wholeCluster();
  cluster.committed = { ...cluster.committed, spec: { ...cluster.committed.spec, volumes: options.volumes } };
  const services = [service('db', { more: { Spec: RUNNING } })];
  /** How many snapshots were asked for before the first write or step. */
  let asked: number | undefined;
  const begin = () => {
    asked ??= world.calls.filter((call) => call === 'CreateSnapshotCommand').length;
  };
  const flushes: unknown[] = [];
  const flush = (request: Record<string, unknown>) => {
    flushes.push({ volumes: request['volumes'], isLate: world.calls.includes('CreateSnapshotCommand') });
    return options.flush ?? { failed: [] };
  };
  const world = await createServicesWorld(
    { flush, plan: () => planned([change], { services }), apply: ({ ids }) => begin() ?? { done: ids } },
    { cluster, containers: { runOnce: async () => begin() ?? 0 } },
  );
  for (const record of recordsOf({ shop_data: FIRST, blog_data: FIRST }).values()) {
    await world.write((lease) =>
      world.store.put(lease, 'disks', { ...record, state: 'used', diskId: 'vol-a', ...options.disk }),
    );
  }
  if (options.refusal !== undefined) world.failures.set('CreateSnapshotCommand', awsError(options.refusal));
  const { ec2 } = world.operator.aws;
  const send = ec2.send.bind(ec2);
  let silentSignal: AbortSignal | undefined;
  mock.method(ec2, 'send', (command: Parameters<typeof send>[0], sendOptions?: { abortSignal?: AbortSignal }) => {
    const tries = world.calls.filter((call) => call === 'CreateSnapshotCommand').length;
    if (tries === options.refusals) world.failures.delete('CreateSnapshotCommand');
    if (command.constructor.name !== options.silentCall) return send(command);
    silentSignal = sendOptions?.abortSignal;
    return new Promise(() => {});
  });
  for (const name of ['compose.yaml', `${process.cwd()}/compose.yaml`]) world.files.set(name, COMPOSE);
  const run = async (...words: string[]) => {
    const { exit, out, notes } = await world.runFor(3_600_000, 'deploy', 'shop', '--yes', '--no-wait', ...words);
    return { exit, asked, flushes, silentSignal, out: out.join('\n'), notes: notes.join('\n') };
  };
  return run;
}

describe('the snapshots before a release', () => {
  for (const [change, before] of [
    [NEW_DB, 'db starts its new image'],
    [write('migrate', specOf('migrate', [])), 'migrate runs'],
    [
      write('web', withImage(specOf('web', [], { 'Labels.everswarm.release': './migrate' }), 'shop')),
      'web runs its release step',
    ],
  ] as const) {
    it(`are taken before ${before}`, async () => {
      const { asked, out, notes } = await (await deployed(change))();
      assert.match(out, new RegExp(`^  a snapshot of shop_data, before ${before}; kept for 7 days$`, 'm'));
      assert.match(notes, /^shop_data: took the snapshot snap-new$/m);
      assert.equal(asked, 1);
    });
  }

  it('follow a flush', async () => {
    const { flushes, notes } = await (await deployed(NEW_DB))();
    assert.deepEqual(flushes, [{ volumes: ['shop_data'], isLate: false }]);
    assert.doesNotMatch(notes, /flushed/);
  });

  it('are taken with a warning if the flush fails, or gets no answer', async () => {
    for (const flush of [{ failed: ['shop_data'] }, { refused: 'the engine does not answer' }]) {
      const { exit, asked, notes } = await (await deployed(NEW_DB, { flush }))();
      assert.deepEqual([exit, asked], [0, 1]);
      assert.match(notes, /warning: shop_data could not be flushed/);
    }
  });

  it('are in the JSON', async () => {
    const { out } = await (await deployed(NEW_DB))('-o', 'json');
    assert.deepEqual(JSON.parse(out).snapshots, [{ volume: 'shop_data', id: 'snap-new' }]);
  });

  it('are not taken without a new image, nor if the spec declines', async () => {
    const runs = [
      await deployed(write('cache', specOf('cache', [], { 'Labels.team': 'shop' }), specOf('cache', []))),
      await deployed(NEW_CACHE, { volumes: { beforeRelease: 'none' } }),
      await deployed(NEW_DB, { volumes: { beforeRelease: 'none' } }),
      await deployed(NEW_DB, { volumes: { backup: 'none' } }),
    ];
    for (const run of runs) {
      const { asked, out } = await run();
      assert.deepEqual([asked, /snapshot/.test(out)], [0, false]);
    }
  });

  for (const [refusal, why] of [
    ['UnauthorizedOperation', /your role doesn't allow ec2:CreateSnapshot/],
    ['SnapshotCreationPerVolumeRateExceeded', /one snapshot in 15 s/],
    ['SnapshotLimitExceeded', /SnapshotLimitExceeded/],
  ] as const) {
    it(`don't stop the deployment after ${refusal}`, async () => {
      const { exit, out, notes } = await (await deployed(NEW_DB, { refusal }))('-o', 'json');
      assert.match(notes, /warning: the deployment continues without a snapshot of shop_data/);
      assert.match(notes, why);
      assert.deepEqual([exit, JSON.parse(out).snapshots], [0, [{ volume: 'shop_data', id: null }]]);
    });
  }
});

describe('a migration whose snapshot EC2 refuses', () => {
  const MIGRATION = write('migrate', specOf('migrate', []));
  const STEP = write('web', withImage(specOf('web', [], { 'Labels.everswarm.release': './migrate' }), 'shop'));

  for (const refusal of ['ConcurrentSnapshotLimitExceeded', 'RequestLimitExceeded']) {
    it(`waits until ${refusal} has passed`, async () => {
      const { exit, asked, notes } = await (await deployed(MIGRATION, { refusal, refusals: 4 }))();
      assert.match(notes, /took the snapshot/);
      assert.deepEqual([exit, asked], [0, 5]);
    });
  }

  for (const [change, refusal, exitCode] of [
    [MIGRATION, 'ConcurrentSnapshotLimitExceeded', 1],
    [STEP, 'UnauthorizedOperation', 4],
  ] as const) {
    it(`doesn't run after ${refusal}, unless the printed option is added`, async () => {
      const { exit, asked, notes } = await (await deployed(change, { refusal }))();
      assert.match(notes, /this release changes data.*`--skip\s+snapshot`/s);
      assert.deepEqual([exit, asked], [exitCode, undefined]);
      const skipped = await (await deployed(change, { refusal }))('--skip', 'snapshot');
      assert.match(skipped.notes, /warning: the deployment continues without a snapshot/);
      assert.equal(skipped.asked, 1);
    });
  }

  it('runs if the spec declines snapshots', async () => {
    const run = await deployed(MIGRATION, { refusal: 'UnauthorizedOperation', volumes: { beforeRelease: 'none' } });
    assert.equal((await run()).exit, 0);
  });
});

describe('the routine snapshot before the new image of a service without a disk', () => {
  it('follows a flush, and only the JSON names it', async () => {
    const { asked, flushes, out, notes } = await (await deployed(NEW_CACHE))('-o', 'json');
    assert.deepEqual([asked, flushes], [1, [{ volumes: ['shop_data'], isLate: false }]]);
    assert.deepEqual(JSON.parse(out).snapshots, [{ volume: 'shop_data', id: 'snap-new' }]);
    assert.doesNotMatch(notes, /snapshot/);
  });

  it('is taken with a note if the flush fails', async () => {
    const { asked, notes } = await (await deployed(NEW_CACHE, { flush: { failed: ['shop_data'] } }))();
    assert.equal(asked, 1);
    assert.match(notes, /note: shop_data could not be flushed/);
  });

  it('is cancelled if EC2 hangs, so that no retry captures the migrated data', async () => {
    const { silentSignal } = await (await deployed(NEW_CACHE, { silentCall: 'CreateSnapshotCommand' }))();
    assert.equal(silentSignal?.aborted, true);
  });

  for (const [options, why] of [
    [{ refusal: 'UnauthorizedOperation' }, "your role doesn't allow"],
    [{ refusal: 'SnapshotCreationPerVolumeRateExceeded' }, 'EC2 allows a disk one snapshot in 15 s'],
    [{ silentCall: 'CreateSnapshotCommand' }, 'no answer within 5 s'],
    [{ disk: { suspectPeriods: [{ diskId: 'vol-a', from: 1 }] } }, 'its disk has a fault'],
  ] as const) {
    it(`is skipped with a note: ${why}`, async () => {
      const { exit, notes } = await (await deployed(NEW_CACHE, options))();
      assert.match(notes, new RegExp(`note: this release skips its routine snapshot of shop_data: ${why}`));
      assert.equal(exit, 0);
    });
  }
});
