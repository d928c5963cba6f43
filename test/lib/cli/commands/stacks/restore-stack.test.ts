import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { TAG } from '../../../../../lib/base/names.ts';
import { SERVICE_SPEC, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { DATA, serving } from '../../../controller/plan/disks/with-disk.ts';
import { MachineLost } from '../../../services/release/managers.ts';
import { DB, deploy } from '../../../services/rules/disks/samples.ts';
import { planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

const [DATABASE = assert.fail()] = deploy([DB]).specs;
const RESTORE = ['rollback', 'shop', '--restore', DATA, '--yes', '--no-wait'];

/** Release 2 took a snapshot, and gave `web` a new image. `log` has what changes the stack. */
async function createWorld(State: 'completed' | 'pending' = 'completed', image = 'nginx:2') {
  let web: ServiceSpec = serviceSpec('web', { image });
  const log: string[] = [];
  /** `id`: of the write in its plans. `dies`: at its next write. */
  const manager = { id: 'web', dies: false };
  const services = () => [service('db', { more: { Spec: DATABASE } }), service('web', { more: { Spec: web } })];
  const world = await createServicesWorld(
    {
      plan: () => planned([write(manager.id, serviceSpec('web'), web)], { services: services() }),
      state: () => ({ services: services(), tasks: [task('db')] }),
      write({ spec }) {
        web = SERVICE_SPEC.parse(spec);
        log.push(`web has ${web.Mode?.Replicated?.Replicas} replicas`);
      },
      apply({ ids }) {
        if (manager.dies) {
          Object.assign(manager, { id: 'web-again', dies: false });
          throw new MachineLost();
        }
        if (String(ids) !== '') log.push(`former ${ids}`);
        return { done: ids };
      },
    },
    { cluster: serving() },
  );
  const about = { number: 2, id: 'id-2', by: 'ada', changes: [], hasSpecs: true, isSame: false, migrations: [] };
  const kept = [DATABASE, serviceSpec('web')].map((spec) => ({ spec, isFinished: false }));
  const release = { stack: 'shop', name: 'two', about: JSON.stringify(about), drop: [] };
  world.releases.answer({ action: 'begin', ...release, data: gzipSync(JSON.stringify(kept)).toString('base64') });
  world.releases.answer({ action: 'end', ...release, end: 'good' });
  const tags = { [TAG.cluster]: 'demo', [TAG.volume]: DATA, [TAG.stack]: 'shop', [TAG.release]: 'id-2' };
  world.snapshots.push({
    ...{ SnapshotId: 'snap-2', VolumeId: 'vol-a', VolumeSize: 10, State },
    StartTime: new Date(world.clock.now() - 600_000),
    Description: 'Before release 2 (id-2) on demo, of vol-a. It expires.',
    Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
  });
  const records = async () => (await world.store.load()).records;
  return {
    ...world,
    log,
    manager,
    order: async () => (await records()).diskOrders?.get(DATA),
    async said(milliseconds: number, ...words: readonly string[]) {
      const { exit, out, notes } = await world.runFor(milliseconds, ...words);
      return { exit, text: [...out, ...notes].join(' ').replaceAll(/ +/g, ' ') };
    },
    /** Does the controller's part. */
    async carryOut() {
      const { disks, diskOrders } = await records();
      const record = { ...(disks?.get(DATA) ?? assert.fail()), doneOrder: diskOrders?.get(DATA)?.at };
      await world.write((lease) => world.store.put(lease, 'disks', record));
      log.push('older data');
    },
  };
}

describe('everswarm rollback and the data', () => {
  it('touches no data by itself, and names the command', async () => {
    const it = await createWorld();
    const { exit, text } = await it.said(60_000, 'rollback', 'shop', '--yes', '--no-wait');
    assert.match(text, /loses the writes since \d\d:\d\d:\d\d: everswarm rollback shop --restore shop_data/);
    assert.deepEqual([exit, it.log, await it.order()], [0, ['former web'], undefined]);
  });

  it('says what is lost, and changes nothing without a yes', async () => {
    const it = await createWorld();
    const { exit, text } = await it.said(60_000, 'rollback', 'shop', '--restore', DATA);
    assert.match(text, /returns to snap-2, from before release 2 .* old disk stays.* loses all writes since .* 10 min/);
    assert.deepEqual([exit, it.log, await it.order()], [5, [], undefined]);
  });

  it('leaves the newer code stopped after a timeout, keeps its lock meanwhile, and finishes later', async () => {
    const it = await createWorld();
    const first = await it.said(600_000, ...RESTORE, '--timeout', '60s');
    assert.match(first.text, /stay stopped.* run `everswarm rollback shop --restore shop_data` again/);
    assert.deepEqual([first.exit, it.log, (await it.order())?.what], [3, ['web has 0 replicas'], 'restore']);
    assert.ok(it.managers.requests.filter(({ action, turn }) => action === 'previous' && turn).length >= 5);
    assert.match((await it.said(600_000, 'rollback', 'shop', '--yes')).text, /a rollback is restoring shop_data/);
    await it.carryOut();
    const { exit, text } = await it.said(600_000, ...RESTORE);
    assert.equal(exit, 0, text);
    assert.deepEqual(it.log, ['web has 0 replicas', 'older data', 'former web']);
  });

  it('restores the data under the lock, also if the code has returned already', async () => {
    const it = await createWorld('completed', 'nginx:1');
    void it.clock.sleep(30_000).then(it.carryOut);
    const { exit, text } = await it.said(600_000, ...RESTORE);
    assert.deepEqual([exit, it.log, it.actions().includes('begin')], [0, ['older data'], true], text);
  });

  it("writes the later services by the new manager's plan, if it has lost one at those with disks", async () => {
    const it = await createWorld();
    it.manager.dies = true;
    void it.clock.sleep(30_000).then(it.carryOut);
    const { exit, text } = await it.said(600_000, ...RESTORE);
    assert.deepEqual([exit, it.log], [0, ['web has 0 replicas', 'older data', 'former web-again']], text);
  });

  it('stops nothing while the snapshot is pending', async () => {
    const it = await createWorld('pending');
    const { exit, text } = await it.said(60_000, ...RESTORE);
    assert.match(text, /waiting for AWS to complete snap-2.* No service was changed/);
    assert.deepEqual([exit, it.log, await it.order()], [130, [], undefined]);
  });

  it('refuses a role that may only deploy, and a volume without a snapshot, before any change', async () => {
    const it = await createWorld();
    assert.match((await it.said(60_000, 'rollback', 'shop', '--restore', 'shop_dat')).text, /Did you mean shop_data\?/);
    it.store.setDiskOrder = () => Promise.reject(awsError('AccessDeniedException'));
    const { exit, text } = await it.said(60_000, ...RESTORE);
    assert.match(text, /permission denied: .*You need the IAM policy everswarm-demo-[\w-]+-operate/);
    assert.deepEqual([exit, it.log, it.actions().includes('begin')], [4, [], false]);
  });
});
