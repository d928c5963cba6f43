import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compareSpecs } from '../../../../../lib/services/swarm/specs/compare-specs.ts';

/** A service with a mounted folder, and these configs by their target. */
function withConfigs(configs: Readonly<Record<string, string>>) {
  const Configs = Object.entries(configs).map(([Name, ConfigName]) => ({ File: { Name }, ConfigName }));
  return { Labels: { 'everswarm.mount./etc/c': 'files ./c' }, TaskTemplate: { ContainerSpec: { Configs } } };
}

function changes(from: Readonly<Record<string, string>>, to: Readonly<Record<string, string>>): readonly string[] {
  const differences = compareSpecs(withConfigs(from), withConfigs(to), new Map());
  return differences.map((one) => `${one.what} ${one.to ?? 'changed'}`);
}

describe('the differences of mounted files', () => {
  it('name each file, also one that travels in parts', () => {
    const from = { '/etc/c/a': '1', '/etc/c/big': '1', '/.everswarm/etc/c/big/0': '1', '/motd': '1' };
    const to = { '/etc/c/b': '1', '/etc/c/big': '1', '/.everswarm/etc/c/big/0': '2', '/motd': '2' };
    const files = ['file /etc/c/a removed', 'file /etc/c/b added', 'file /etc/c/big changed'];
    assert.deepEqual(changes(from, to), [...files, 'configs changed']);
  });

  it('ignore the order', () => {
    assert.deepEqual(changes({ '/etc/c/a': '1', '/etc/c/b': '1' }, { '/etc/c/b': '1', '/etc/c/a': '1' }), []);
  });

  it('count the rest of a long list', () => {
    const many = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`/etc/c/${at}`, '1']));
    assert.deepEqual(changes({}, many).slice(7), ['23 more files changed']);
  });
});
