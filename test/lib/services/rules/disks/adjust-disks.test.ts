import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MOUNTS, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { at, listAt } from '../../json-paths.ts';
import {
  DB,
  deploy,
  FIRST,
  factsWith,
  mount,
  PLACEMENT,
  REPLICAS,
  recordsOf,
  SECOND,
  STORE,
  STORES,
  specOf,
  THIRD,
} from './samples.ts';

const DATA = mount('shop_data');
const DISPOSABLE = { 'everswarm.data': 'disposable' };
const sized = (size: string) => specOf('db', [mount('shop_data', { 'everswarm.size': size })]);
/** `DB` runs with its disk. */
const WITH_DISK = { running: deploy([DB]).specs, facts: factsWith({ records: recordsOf({ shop_data: FIRST }) }) };

describe('a new volume', () => {
  it('gets a device, a wish and a constraint, and the plan names size, home, price and backups', () => {
    const { specs, wishes, lines, notes, warnings } = deploy([DB]);
    const driver = { Name: 'local', Options: { type: 'ext4', device: '/var/lib/everswarm/disks/shop_data' } };
    assert.deepEqual(listAt(specs[0], ...MOUNTS), [mount('shop_data', {}, { DriverConfig: driver })]);
    assert.deepEqual(at(specs[0], 'TaskTemplate', 'Placement'), {
      Constraints: ['node.labels.everswarm.disk.shop_data==here'],
      MaxReplicas: 1,
    });
    assert.deepEqual(wishes(), [`size=10,home=${FIRST}`]);
    assert.equal(
      lines,
      `new disk for shop_data: 10 GiB at ${FIRST}, $0.80 a month\nbackups every 24h, 7 kept, about $0.33 a month`,
    );
    assert.equal(notes + warnings, '');
  });

  it('gets a sum if there are many', () => {
    const mounts = ['a', 'b', 'c', 'd'].map((name) => mount(`shop_${name}`));
    assert.match(deploy([specOf('db', mounts), specOf('web', mounts)]).notes, /^the 4 new disks cost about \$4\.5\d /);
  });

  it('says that services without a disk may not see the same files', () => {
    const sharing = (labels = {}) => deploy(['db', 'web'].map((name) => specOf(name, [mount('shop_data', labels)])));
    assert.match(sharing(DISPOSABLE).notes, /^shop_data has no disk, so db, web see each other's files only while/);
    assert.equal(sharing().notes, '');
  });

  it('prefers a worker with a logical ID, unless the constraints want a manager or a zone', () => {
    const facts = factsWith({}, { group: STORES });
    const homeWith = (...constraints: string[]) =>
      deploy([specOf('db', [DATA], { [PLACEMENT]: constraints })], { facts }).wishes()[0];
    assert.equal(homeWith(), `size=10,home=${STORE}`);
    assert.equal(homeWith('node.labels.tier == db', 'node.hostname!=i-1'), `size=10,home=${STORE}`);
    assert.equal(homeWith('node.role==manager'), `size=10,home=${FIRST}`);
    assert.equal(homeWith('node.labels.zone==c'), `size=10,home=${THIRD}`);
  });

  it('prefers a home whose processor can run the image', () => {
    const facts = factsWith({}, { group: STORES, managers: 'instanceType: t3.small' });
    const db = specOf('db', [DATA], { 'TaskTemplate.Placement.Platforms': [{ Architecture: 'amd64' }] });
    assert.deepEqual(deploy([db], { facts }).wishes(), [`size=10,home=${FIRST}`]);
  });

  it('stays local if no home could run its task', () => {
    const onIntel = specOf('db', [DATA], { 'TaskTemplate.Placement.Platforms': [{ Architecture: 'amd64' }] });
    const cases = [
      [deploy([onIntel]), /its disk has the processor that the image needs/],
      [deploy([DB], { drained: { [FIRST]: {}, [SECOND]: {}, [THIRD]: {} } }), /is drained or paused/],
      [deploy([DB], { facts: factsWith({}, { managers: 'instanceType: t2.small' }) }), /on a Nitro instance type/],
    ] as const;
    for (const [{ wishes, warnings }, expected] of cases) {
      assert.deepEqual(wishes(), [undefined]);
      assert.match(warnings, expected);
    }
  });

  it('believes the processor that a node reports, and knows that Swarm takes any node for 32-bit ARM', () => {
    const builtFor = (...all: string[]) =>
      specOf('db', [DATA], { 'TaskTemplate.Placement.Platforms': all.map((Architecture) => ({ Architecture })) });
    assert.deepEqual(deploy([builtFor('amd64')], { architecture: 'x86_64' }).wishes(), [`size=10,home=${FIRST}`]);
    assert.deepEqual(deploy([builtFor('amd64', '')]).wishes(), [`size=10,home=${FIRST}`]);
  });

  it('avoids a drained home, but waits for one that the controller has drained', () => {
    const ours = { 'everswarm.drained': '7' };
    assert.deepEqual(deploy([DB], { drained: { [FIRST]: ours } }).wishes(), [`size=10,home=${SECOND}`]);
    const drained = { [FIRST]: {}, [SECOND]: {}, [THIRD]: ours };
    assert.deepEqual(deploy([DB], { drained }).wishes(), [`size=10,home=${THIRD}`]);
  });

  it('gets a home with room for the reservations, beside those of the other new services', () => {
    const reserving = (name: string) =>
      specOf(name, [mount(`shop_${name}`)], { 'TaskTemplate.Resources.Reservations.MemoryBytes': 600 });
    const specs = [reserving('data'), reserving('logs')];
    const facts = factsWith({}, { group: STORES });
    const { wishes } = deploy(specs, { facts, memory: 1_000 });
    assert.deepEqual([wishes()[0], wishes('shop_logs')[1]], [`size=10,home=${STORE}`, `size=10,home=${FIRST}`]);
    assert.match(deploy(specs, { facts, memory: 500 }).warnings, /its disk has room for the reservations/);
  });

  it('shares the home of volumes that a chain of services ties to it, and others spread', () => {
    const { wishes } = deploy([
      specOf('one', [mount('shop_a')]),
      specOf('alone', [DATA]),
      specOf('two', [mount('shop_a'), mount('shop_b')]),
      specOf('three', [mount('shop_b'), mount('shop_c')], { [PLACEMENT]: ['node.labels.zone!=a'] }),
    ]);
    assert.deepEqual([wishes('shop_a')[0], wishes('shop_c')[3]], [`size=10,home=${SECOND}`, `size=10,home=${SECOND}`]);
    assert.equal(wishes()[1], `size=10,home=${FIRST}`);
  });

  it("goes to the disk of another stack's volume that its service mounts as external", () => {
    const external = { Type: 'volume', Source: 'blog_files', Target: '/files', VolumeOptions: {} };
    const facts = factsWith({ records: recordsOf({ blog_files: THIRD }, { sizeGiB: 30 }) });
    const { wishes, lines } = deploy([specOf('db', [DATA, external])], { facts });
    assert.deepEqual([...wishes(), ...wishes('blog_files')], [`size=10,home=${THIRD}`, `size=30,home=${THIRD}`]);
    assert.match(lines, /uses the disk of blog_files with its data: 30 GiB/);
  });

  it('gets a disk with `driver: local` and no options', () => {
    const db = specOf('db', [mount('shop_data', {}, { DriverConfig: { Name: 'local' } })]);
    assert.deepEqual(deploy([db]).specs, deploy([DB]).specs);
  });

  it('shares one note with all services that have its restart condition', () => {
    const policy = { 'TaskTemplate.RestartPolicy': { Condition: 'none' } };
    const { notes } = deploy([specOf('db', [DATA], policy), specOf('jobs', [DATA], policy), specOf('web', [], policy)]);
    assert.deepEqual([...new Set(notes.match(/^.*: with restart_policy/gm))], ['db, jobs: with restart_policy']);
  });

  it('loses the settings that would run two tasks or give up, each with a note', () => {
    const { specs, notes } = deploy([
      specOf('db', [DATA], {
        'UpdateConfig.Order': 'start-first',
        'RollbackConfig.Order': 'start-first',
        'TaskTemplate.RestartPolicy': { MaxAttempts: 3, Condition: 'none' },
        'TaskTemplate.ContainerSpec.StopGracePeriod': 120e9,
        'Labels.everswarm.drain': 'start-first',
        'Labels.everswarm.rebalance': 'true',
      }),
    ]);
    const safe = specOf('db', [DATA], {
      'UpdateConfig.Order': 'stop-first',
      'RollbackConfig.Order': 'stop-first',
      'TaskTemplate.RestartPolicy': { Condition: 'none' },
      'TaskTemplate.ContainerSpec.StopGracePeriod': 120e9,
    });
    assert.deepEqual(specs, deploy([safe]).specs);
    assert.equal(at(specs[0], 'TaskTemplate', 'ContainerSpec', 'StopGracePeriod'), 120e9);
    for (const word of ['update_config', 'rollback_config', 'max_attempts', 'drain', 'rebalance', 'condition']) {
      assert.match(notes, new RegExp(`^db: .*${word}`, 'm'));
    }
  });
});

describe('a volume without a disk', () => {
  const untouched: Readonly<Record<string, ServiceSpec>> = {
    disposable: specOf('db', [mount('shop_data', DISPOSABLE)]),
    'of a disposable service': specOf('db', [DATA], { 'Labels.everswarm.data': 'disposable' }),
    'with options': specOf('db', [mount('shop_data', {}, { DriverConfig: { Options: { type: 'nfs' } } })]),
    'with a driver': specOf('db', [mount('shop_data', {}, { DriverConfig: { Name: 'rexray' } })]),
    'without a name': specOf('db', [{ Type: 'volume', Target: '/data' }]),
  };
  for (const [what, spec] of Object.entries(untouched)) {
    it(`stays as it is, without a word, if it is ${what}`, () => {
      const { specs, warnings, notes, lines } = deploy([spec]);
      assert.deepEqual([specs, warnings + notes + lines], [[spec], '']);
    });
  }

  const many = (count: number, home: string) => Array.from({ length: count }, (_, at) => [`other_${at}`, home]);
  const full = (count: number, home: string) =>
    factsWith({ records: recordsOf(Object.fromEntries(many(count, home))) }, { group: STORES });
  const onWorker = specOf('db', [DATA], { [PLACEMENT]: ['node.role==worker'] });
  const atRisk = [
    [DB, { running: [DB] }, /first deployed without a disk.*run `everswarm volumes keep shop_data`/],
    [DB, { running: [specOf('blog_web', [DATA])] }, /first deployed without a disk/],
    [DB, { isReturn: true }, /first deployed without a disk/],
    [specOf('db', [mount('data-{{.Task.Slot}}')]), {}, /each task has its own/],
    [specOf('db', [{ ...DATA, VolumeOptions: {} }]), {}, /it is external.*label the service/],
    [specOf('db', [{ ...DATA, Target: '/var/log/app' }], { [REPLICAS]: 3 }), {}, /db has 3 replicas/],
    [specOf('db', [{ ...DATA, ReadOnly: true }], { [REPLICAS]: 3 }), {}, /db has 3 replicas/],
  ] as const;
  const refused = [
    [specOf('db', [DATA], { [REPLICAS]: 3 }), {}, /db has 3 replicas.*`data: \{ labels: \{ everswarm.data: shared/],
    [specOf('db', [DATA], { Mode: { Global: {} } }), {}, /db is global/],
    [specOf('db', [mount('x'.repeat(129))]), {}, /its name/],
    [onWorker, {}, /meets node.role==worker.*add a group of workers with `logicalIds`/],
    [specOf('db', [DATA], { [PLACEMENT]: [`node.hostname==i-${FIRST}`] }), {}, /meets node.hostname/],
    [DB, { facts: factsWith({}, { managers: 'workloads: false' }) }, /no logical ID runs services/],
    [onWorker, { facts: full(20, STORE) }, /can have at most 20 disks/],
    [DB, { facts: full(100, STORE) }, /a cluster has 100 disks/],
  ] as const;
  for (const [index, [spec, situation, warning]] of atRisk.entries()) {
    it(`deploys unchanged with a warning (${index}): ${warning.source}`, () => {
      const { specs, warnings, problems } = deploy([spec], situation);
      assert.deepEqual([specs, problems], [[spec], '']);
      assert.match(warnings, warning);
    });
  }

  for (const [spec, situation, reason] of refused) {
    it(`is refused if it is new, and deploys unchanged if it runs: ${reason.source}`, () => {
      assert.match(deploy([spec], situation).problems, reason);
      const { specs, warnings, problems } = deploy([spec], { ...situation, running: [spec] });
      assert.deepEqual([specs, problems], [[spec], '']);
      assert.match(warnings, /stays a local volume/);
    });
  }

  it('is refused if only a service that reads it has replicas', () => {
    const reader = specOf('web', [{ ...DATA, ReadOnly: true }], { [REPLICAS]: 2 });
    assert.match(deploy([DB, reader]).problems, /^would get no disk, because web has 2 replicas[^\n]*$/);
  });

  it('restarts nothing for a new size', () => {
    assert.deepEqual(deploy([sized('20')], { running: [DB] }).specs, [DB]);
  });

  it("doesn't take a running service away from its local data, by a new volume or by one with a disk", () => {
    const both = specOf('db', [DATA, mount('shop_logs')]);
    const { specs, warnings } = deploy([both], { running: [DB] });
    assert.deepEqual(specs, [both]);
    assert.match(warnings, /shop_logs stays a local volume, because db must stay with its local volume shop_data/);
    const facts = factsWith({ records: recordsOf({ shop_logs: SECOND }) });
    assert.match(
      deploy([both], { running: [DB], facts }).problems,
      /away from .* shop_data. Use `everswarm volumes keep/,
    );
  });

  it('can still become disposable while a local volume blocks its first disk', () => {
    const obstacle = { step: '', reason: '', at: 0, localOn: ['i-1'] };
    const facts = factsWith({
      records: recordsOf({ shop_data: FIRST }, { state: 'wanted', diskId: undefined, obstacle }),
    });
    const cache = specOf('db', [mount('shop_data', DISPOSABLE)]);
    const { specs, problems } = deploy([cache], { running: WITH_DISK.running, facts });
    assert.deepEqual([specs, problems], [[cache], '']);
    assert.deepEqual(deploy([DB], { running: WITH_DISK.running, facts }).specs, WITH_DISK.running);
  });
});

describe('more volumes that belong together than a home takes', () => {
  const at = (name: string, Target: string, labels = {}) => ({ ...mount(`shop_${name}`, labels), Target });
  const specsWith = (labels: Record<string, string>) => {
    const many = Array.from({ length: 18 }, (_, index) => at(`v${index}`, `/v${index}`));
    return [
      specOf('web', [at('logs', '/app/logs', labels), ...many, at('last', '/last', labels), at('shared', '/shared')]),
      specOf('db', [at('shared', '/shared'), at('data', '/var/lib/postgresql/data')]),
    ];
  };

  it('get all its disks, the data first, and a refusal whose remedy works', () => {
    const { specs, lines, warnings, problems } = deploy(specsWith({}));
    assert.equal(lines.match(/new disk/g)?.length, 20);
    assert.match(problems, /^would get no disk.*--skip shop_last` to the command$/);
    assert.match(warnings, /^no disk is left for shop_logs, shop_last, because .*disposable`\.$/);
    const cured = deploy(specsWith({ 'everswarm.data': 'disposable' }));
    assert.equal(cured.warnings + cured.problems, '');
    const again = deploy(specsWith({}), { running: specs });
    assert.deepEqual([again.specs, again.problems], [specs, '']);
  });
});
