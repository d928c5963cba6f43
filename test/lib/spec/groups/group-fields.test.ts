import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listSpecChanges } from '../../../../lib/operate/preview/changes.ts';
import { configHash } from '../../../../lib/spec/groups/config-hash.ts';
import { GROUP_FIELD_RULES, listGroupFields } from '../../../../lib/spec/groups/group-fields.ts';
import { defaultUpdate } from '../../../../lib/spec/groups/update-policy.ts';
import type { GroupSpec } from '../../../../lib/spec/spec.ts';
import { GROUP_SCHEMA } from '../../../../scripts/schema/group-schema.ts';
import { wholeCluster } from '../../../support/cluster.ts';

const IMAGE = { imageId: 'ami-1', rootDeviceName: '/dev/xvda' };
const PLAIN: GroupSpec = {
  flavor: 'swarm-worker',
  flavors: [],
  parameters: {},
  softwareHash: '',
  allocation: { kind: 'size', size: 2 },
  instanceType: 't4g.small',
  ami: { source: { kind: 'id', imageId: 'ami-1' }, docker: 'preinstalled' },
  volume: { sizeGiB: 30, type: 'gp3' },
  labels: {},
  logs: 'docker',
  engine: {},
  sysctls: {},
  initCommands: [],
  workloads: true,
  update: defaultUpdate('size', 'id'),
};

/** Changes of `PLAIN`, each with the hash that version 0.6.0 gave. Another hash would replace all such machines. */
const RELEASED_HASHES: readonly (readonly [Partial<GroupSpec>, string])[] = [
  [{ flavor: 'vanilla' }, 'b6ce36e8590c'],
  [{ parameters: { port: 80 }, softwareHash: 'abc' }, 'a8a1687d7cbf'],
  [{ servesRoles: true }, '1963f467fb8f'],
  [{ allocation: { kind: 'logicalIds', logicalIds: ['10.42.0.20'] } }, '38db3c116d29'],
  [{ allocation: { kind: 'size', size: 3 } }, '147164e6f4df'],
  [{ instanceType: 't4g.medium' }, '96edcfc11895'],
  [{ fallbackTypes: ['m7g.medium'] }, '147164e6f4df'],
  [{ ami: { ...PLAIN.ami, docker: 'install' } }, '45fe759ed6d7'],
  [{ volume: { sizeGiB: 40, type: 'gp2' } }, 'c7505e523fa7'],
  [{ labels: { tier: 'web' } }, '147164e6f4df'],
  [{ logs: 'cloudwatch' }, '11100bf5557a'],
  [{ engine: { 'log-opts': { tag: 'a', mode: 'b' } } }, '7ac7756fd192'],
  [{ sysctls: { 'vm.swappiness': '1', 'fs.file-max': '9' } }, 'a042ad24970b'],
  [{ initCommands: ['one', 'two'] }, '447958eea59f'],
  [{ workloads: false }, '147164e6f4df'],
  [{ update: { ...PLAIN.update, timeout: 901 } }, '147164e6f4df'],
  [
    { backup: { every: '6h', keep: 3 }, allocation: { kind: 'logicalIds', logicalIds: ['10.42.0.20'] } },
    '38db3c116d29',
  ],
];

const hashWith = (change: object) => configHash({ ...PLAIN, ...change }, IMAGE, 'workers');

function planChange(change: object) {
  const { committed } = wholeCluster();
  const declare = (workers: GroupSpec) => ({
    spec: { ...committed.spec, groups: { ...committed.spec.groups, workers } },
    images: committed.images,
    deployment: { ...committed.deployment, logGroup: 'logs' },
  });
  return listSpecChanges(declare(PLAIN), declare({ ...PLAIN, ...change }));
}

it("each field gives the configuration's hash that running machines have, alone and with all others", () => {
  assert.equal(hashWith({}), '147164e6f4df');
  for (const [change, hash] of RELEASED_HASHES) assert.equal(hashWith(change), hash, JSON.stringify(change));
  assert.equal(hashWith(Object.assign({}, ...RELEASED_HASHES.map(([change]) => change))), 'e6c8f0ac4402');
});

it('the plan lists each change, and says that it replaces machines exactly if it changes the hash', () => {
  for (const [change] of RELEASED_HASHES) {
    const effects = planChange(change).map(({ effect }) => effect);
    assert.notDeepEqual(effects, [], JSON.stringify(change));
    // After `cdk deploy`, the hash decides whether machines are replaced.
    if (effects.includes('deploy')) continue;
    assert.equal(effects.includes('replace'), hashWith(change) !== hashWith({}), JSON.stringify(change));
  }
});

it('the plan announces no replacement for a parameter that changes nothing on the machines', () => {
  const change = { parameters: { unused: 1 } };
  assert.equal(hashWith(change), hashWith({}));
  assert.deepEqual(planChange(change), []);
});

it('a new row of the table is enough for the hash and the plan', (t) => {
  const unchanged = hashWith({});
  t.after(() => Reflect.deleteProperty(GROUP_FIELD_RULES, 'newField'));
  for (const effect of ['replace', 'none']) {
    Reflect.set(GROUP_FIELD_RULES, 'newField', { effect });
    assert.equal(hashWith({}), unchanged);
    assert.equal(hashWith({ newField: 'on' }) !== unchanged, effect === 'replace');
    assert.deepEqual(planChange({ newField: 'on' }), [
      { path: 'groups.workers.newField', from: '-', to: 'on', effect },
    ]);
  }
});

it("the editor's schema says of the same fields that they replace machines", () => {
  const { properties } = Object(GROUP_SCHEMA);
  assert.ok('instanceType' in properties);
  // Whether `volume` replaces machines depends on the allocation, and `flavor` also stands for `flavors`.
  for (const field of listGroupFields().filter((name) => !['volume', 'flavor', 'flavors'].includes(name))) {
    const description: string | undefined = properties[field]?.description;
    if (description === undefined) continue;
    assert.equal(description.includes('replaces the machines'), GROUP_FIELD_RULES[field].effect === 'replace', field);
  }
});
