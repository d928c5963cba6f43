import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { compareSpecs } from '../../../../../lib/services/swarm/specs/compare-specs.ts';
import { listAt, textAt } from '../../json-paths.ts';
import { deploy, diskOf, FIRST, factsWith, mount, recordsOf, specOf } from './samples.ts';

const CONFIGS = ['TaskTemplate', 'ContainerSpec', 'Configs'] as const;
const VOLUME = mount('shop_folder.data');
const WEB = specOf('web', [VOLUME, { Type: 'tmpfs', Target: '/data/cache' }], {
  'Labels.everswarm.mount./data': 'writable ./data',
});
const stepWith = (ConfigName: string, ...names: readonly string[]) =>
  specOf('copy-data', [{ ...VOLUME, Target: '/volume' }], {
    'Labels.everswarm.copies': './data',
    [CONFIGS.join('.')]: names.map((name) => ({ ConfigName, File: { Name: `/project/${name}` } })),
  });

describe('a writable folder', () => {
  const specs = [WEB, stepWith('one', 'a.json', 'cache/b')];
  const filesOf = ({ specs: [web] }: ReturnType<typeof deploy>) =>
    listAt(web, ...CONFIGS).map((one) => textAt(one, 'File', 'Name'));

  it('has its files only on its disk', () => assert.deepEqual(filesOf(deploy(specs)), []));

  it('has read-only copies if it runs in a cluster without a home', () => {
    const result = deploy(specs, { running: specs, facts: factsWith({ homes: [] }) });
    assert.deepEqual([filesOf(result), result.problems], [['/data/a.json'], '']);
    assert.match(result.notes, /web can't change the files from \.\/data/);
  });

  it('is copied again after a restore, which changes no other service', () => {
    const running = deploy(specs).specs;
    const withDisk = (more: object) => {
      const disks = [diskOf({ volume: 'shop_folder.data', sizeGiB: 10, ...more })];
      const facts = factsWith({ disks, records: recordsOf({ 'shop_folder.data': FIRST }) });
      return deploy(specs, { running, facts }).specs.map((spec, index) => isDeepStrictEqual(spec, running[index]));
    };
    assert.deepEqual(withDisk({}), [true, true]);
    assert.deepEqual(withDisk({ isRestored: true }), [true, false]);
  });

  it('does not show files as removed that only become writable', () => {
    const old = withValue(WEB, ['Labels', 'everswarm.mount./data'], 'both ./data');
    const [first] = compareSpecs(withValue(old, CONFIGS, [{ File: { Name: '/data/a.json' } }]), WEB, new Map());
    assert.deepEqual(first, { kind: 'files', what: 'files in /data', to: 'become writable' });
  });

  it('shows a changed file by its name in the project', () => {
    const differences = compareSpecs(stepWith('one', 'a.json'), stepWith('two', 'a.json'), new Map());
    assert.deepEqual(differences, [{ kind: 'files', what: 'file ./data/a.json', to: 'changed' }]);
  });
});
