import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mountsOf, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { outlineOf } from '../../../../../lib/services/swarm/specs/mounts.ts';
import type { Values } from '../../json-paths.ts';
import { bundleOf } from '../../samples.ts';
import {
  DB,
  deploy,
  diskOf,
  FIRST,
  factsWith,
  mount,
  PLACEMENT,
  REPLICAS,
  recordsOf,
  SECOND,
  type Situation,
  specOf,
  THIRD,
} from '../disks/samples.ts';

const VOLUME = 'shop_unnamed.db.data';
const NAMELESS = { Type: 'volume', Target: '/data' };
const FILE = 'services: { db: { image: a, volumes: [/data] } }\n';
const PLAIN = specOf('db', [NAMELESS]);

/** @param specs what Docker makes of the file */
async function deployFile(specs: readonly ServiceSpec[], situation: Situation = {}, file = FILE) {
  return deploy(specs, { ...situation, bundle: await bundleOf(file) });
}

const disksOf = ([spec = {}]: readonly ServiceSpec[]) =>
  outlineOf(spec).mounts.flatMap(({ kind, volume, target }) => (kind === 'disk' ? [`${volume}:${target}`] : []));

const WITH_DISK = {
  running: (await deployFile([PLAIN])).specs,
  facts: factsWith({ records: recordsOf({ [VOLUME]: FIRST }) }),
};

describe('a new service with data in a volume without a name', () => {
  it('gets what a named volume would, and the plan says how to decline', async () => {
    const { specs, lines, warnings } = await deployFile([PLAIN]);
    assert.deepEqual(specs, deploy([specOf('db', [mount(VOLUME)])]).specs);
    assert.match(lines, /^\/data is the volume shop_unnamed.db.data.*\n.*`x-everswarm db:\/data: skip`\nnew disk for/);
    assert.equal(warnings, '');
  });

  it('gets the size of a declared volume', async () => {
    const file = `${FILE}volumes: { unnamed.db.data: { labels: [everswarm.size=50G] } }`;
    assert.deepEqual((await deployFile([PLAIN], {}, file)).wishes(VOLUME), [`size=50,home=${FIRST}`]);
  });

  it('is refused if it can have no disk, unless it runs once', async () => {
    const full = Object.fromEntries(
      Array.from({ length: 60 }, (_, at) => [`v${at}`, [FIRST, SECOND, THIRD][at % 3] ?? '']),
    );
    const cases: readonly (readonly [RegExp, Values, Situation?])[] = [
      [/has 3 replicas.*run one replica, and add the line `x-everswarm db:\/data: volume`/, { [REPLICAS]: 3 }],
      [/is global/, { Mode: { Global: {} } }],
      [/runs once/, { Mode: { ReplicatedJob: {} } }],
      [/label everswarm.replicas/, { 'Labels.everswarm.replicas': '1-4' }],
      [/schedule/, { 'Labels.everswarm.schedule': '* * * * *' }],
      [/start-first/, { 'UpdateConfig.Order': 'start-first' }],
      [/can have its disk meets node.role==worker.*to swarm.yaml, and add/, { [PLACEMENT]: ['node.role==worker'] }],
      [/no logical ID runs services/, {}, { facts: factsWith({ homes: [] }) }],
      [/at most 20 disks/, {}, { facts: factsWith({ records: recordsOf(full) }) }],
    ];
    for (const [why, values, situation] of cases) {
      const spec = specOf('db', [NAMELESS], values);
      const { specs, warnings, problems } = await deployFile([spec], situation);
      assert.deepEqual(specs, [spec], why.source);
      assert.match(problems, why.source === 'runs once' ? /^$/ : /^would lose \/data .*`x-everswarm db:\/data: skip`/);
      assert.match(warnings, /^db loses \/data with each restart or update, because /);
      assert.match(warnings, why);
    }
  });

  it('leaves the last disk to a named volume', async () => {
    const records = recordsOf(Object.fromEntries(Array.from({ length: 99 }, (_, at) => [`v${at}`, THIRD])));
    const { specs, warnings } = await deployFile([PLAIN, specOf('web', [mount('shop_files')])], {
      facts: factsWith({ records }),
    });
    assert.deepEqual([specs[0], disksOf(specs.slice(1))], [PLAIN, ['shop_files:/data']]);
    assert.match(warnings, /^db loses \/data .* 100 disks at most/);
  });

  it('gets no home at which another service may take its port', async () => {
    const ports = { 'EndpointSpec.Ports': [{ PublishedPort: 80, PublishMode: 'host' }] };
    const { specs, warnings } = await deployFile([specOf('db', [NAMELESS], ports), specOf('web', [], ports)]);
    assert.deepEqual(disksOf(specs), []);
    assert.match(warnings, /port 80/);
  });

  it('finds the disk that a removed stack or cluster has left, and never starts empty beside a backup', async () => {
    const several = specOf('db', [NAMELESS], { [REPLICAS]: 2 });
    assert.match((await deployFile([several], { facts: WITH_DISK.facts })).lines, /uses the disk of .* with its data/);
    const facts = factsWith({ disks: [diskOf({ volume: VOLUME })] });
    assert.match((await deployFile([PLAIN], { facts })).lines, /takes over the data/);
    const snapshots = [{ id: 'snap-1', volume: VOLUME, takenAt: 0 }];
    assert.match((await deployFile([PLAIN], { facts: factsWith({ snapshots }) })).problems, /volumes restore/);
  });
});

describe('a service that runs without such a disk', () => {
  it('stays so, with a warning, also if the files change it', async () => {
    for (const spec of [PLAIN, specOf('db', [NAMELESS], { 'TaskTemplate.ContainerSpec.Image': 'b' })]) {
      const { specs, warnings } = await deployFile([spec], { running: [PLAIN] });
      assert.deepEqual(specs, [spec]);
      assert.match(warnings, /began without a disk. To keep it, run `everswarm volumes keep shop_db:\/data`/);
    }
  });

  it('gets none from a rollback that brings it back', () => {
    assert.deepEqual(deploy([PLAIN], { isReturn: true }).specs, [PLAIN]);
  });
});

describe('a service that runs with such a disk', () => {
  it('keeps it, also without the evidence, and in a rollback', async () => {
    const bare = specOf('db', []);
    const results = [
      await deployFile([PLAIN], WITH_DISK),
      await deployFile([bare], WITH_DISK, 'services: { db: { image: a } }'),
      deploy([bare], { ...WITH_DISK, isReturn: true }),
      deploy(WITH_DISK.running, { ...WITH_DISK, isReturn: true }),
    ];
    for (const { specs, warnings } of results) assert.deepEqual([specs, warnings], [WITH_DISK.running, '']);
  });

  it('keeps it, and is not refused, if the files ask for what a disk forbids', async () => {
    const cases = {
      'replicas: 3': { [REPLICAS]: 3 },
      'everswarm.replicas': { 'Labels.everswarm.replicas': '2-4' },
      'node.role==worker': { [PLACEMENT]: ['node.role==worker'] },
    };
    for (const [what, values] of Object.entries(cases)) {
      const { specs, warnings, problems } = await deployFile([specOf('db', [NAMELESS], values)], WITH_DISK);
      assert.deepEqual([specs, problems], [WITH_DISK.running, ''], what);
      assert.match(warnings, new RegExp(`ignores .*${what}.*x-everswarm db:/data: skip`));
    }
  });

  it('gives it up for a line, but not for another mount', async () => {
    const skipped = await deployFile([PLAIN], WITH_DISK, `${FILE}x-everswarm db:/data: skip`);
    assert.deepEqual([skipped.specs, skipped.problems], [[PLAIN], '']);
    assert.match(skipped.warnings, /no longer sees its data at \/data/);
    assert.match(skipped.notes, /shop_unnamed.db.data keeps its disk/);
    const named = await deployFile([DB], WITH_DISK, 'services: { db: { image: a } }');
    assert.deepEqual(disksOf(named.specs), ['shop_data:/data']);
    assert.match(named.problems, /has its data in shop_unnamed.db.data.*--skip shop_unnamed.db.data/);
  });

  it('does not give it up for a tmpfs, which Swarm gets as a volume without a name', async () => {
    const { specs, problems } = await deployFile(
      [PLAIN],
      WITH_DISK,
      'services: { db: { image: a, tmpfs: "/data:exec" } }',
    );
    assert.deepEqual(specs, [PLAIN]);
    assert.match(problems, /no volume at \/data, where it has its data/);
  });

  it('keeps it below mounted files', async () => {
    const spec = specOf('db', [NAMELESS], { 'Labels.everswarm.mount./data': 'files ./site' });
    const { specs, problems } = await deployFile([spec], WITH_DISK, 'services: { db: { image: a } }');
    assert.deepEqual([mountsOf(specs[0]).map(({ Source }) => Source), problems], [['shop_unnamed.db.data'], '']);
  });
});
