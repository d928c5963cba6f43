import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FindImage } from '../../../../../lib/services/model/plan-input.ts';
import type { ClusterSpec, GroupSpec } from '../../../../../lib/spec/spec.ts';
import { committed } from '../../../../support/cluster.ts';
import { node, planWeb, problemsOf, web } from './planning.ts';

const builtFor = (...processors: string[]) =>
  web({ 'TaskTemplate.Placement.Platforms': processors.map((Architecture) => ({ Architecture, OS: 'linux' })) });
const X86 = builtFor('amd64', 'unknown');

function clusterWith(changes: Readonly<Record<string, Partial<GroupSpec>>>): ClusterSpec {
  const { spec } = committed();
  const groups = { ...spec.groups };
  for (const [name, change] of Object.entries(changes)) {
    groups[name] = { ...(groups[name] ?? groups['workers'] ?? assert.fail()), ...change };
  }
  return { ...spec, groups };
}

describe('a new image for another processor', () => {
  it('is refused, with both processors and the remedy', async () => {
    assert.deepEqual(await problemsOf(X86, { options: { spec: clusterWith({}) } }), [
      '3 services.web.image: is built for x86 (linux/amd64), but the machines of managers, workers are ARM ' +
        '(linux/arm64). Use an image from `docker buildx build --platform linux/arm64`, or a group with another ' +
        '`instanceType` (`everswarm docs images`)',
    ]);
  });

  it('is refused if only machines fit that the service may not use', async () => {
    const manager = node(2, { role: 'manager', architecture: 'x86_64' });
    const nodes = [node(1), manager];
    assert.deepEqual(await problemsOf(X86, { facts: { nodes } }), []);
    const onWorkers = web({ 'TaskTemplate.Placement.Constraints': ['node.role != manager'] }, X86);
    assert.equal((await problemsOf(onWorkers, { facts: { nodes } })).length, 1);
    const cluster = clusterWith({ managers: { instanceType: 't3.small', workloads: false } });
    const drained = { facts: { nodes: [node(1), { ...manager, isActive: false }] }, options: { spec: cluster } };
    assert.match((await problemsOf(X86, drained)).join(), /the machines of workers are ARM/);
  });

  it('is accepted if a group without machines can launch one that fits', async () => {
    const allocation = { kind: 'size', size: 0, range: { min: 0, max: 2 } } as GroupSpec['allocation'];
    const options = { spec: clusterWith({ intel: { instanceType: 't3.small', allocation, labels: { cpu: 'x' } } }) };
    assert.deepEqual(await problemsOf(X86, { options }), []);
    const elsewhere = web({ 'TaskTemplate.Placement.Constraints': ['node.labels.cpu != x'] }, X86);
    assert.equal((await problemsOf(elsewhere, { options })).length, 1);
  });

  it('is accepted wherever the failure is not certain, or is not new', async () => {
    const nowhere = web({ 'TaskTemplate.Placement.Constraints': ['node.labels.gpu == yes'] }, X86);
    for (const spec of [builtFor('amd64', 'arm64'), builtFor(), builtFor(''), nowhere]) {
      assert.deepEqual(await problemsOf(spec), []);
    }
    assert.deepEqual(await problemsOf(web({ 'Mode.Replicated.Replicas': 0 }, X86)), []);
    assert.deepEqual(await problemsOf(web({ 'Container.Env': ['A=1'] }, X86), { current: X86 }), []);
  });
});

describe('an image that its registry does not describe', () => {
  const stderr =
    'image nginx:1 could not be accessed on a registry to record\nits digest. Each node will access nginx:1 ' +
    'independently,\npossibly leading to different nodes running different\nversions of the image.\n';
  const swarm = (status: number, findImage: FindImage) => ({
    stderr,
    facts: {
      nodes: [node(1), node(2, { isReady: false })],
      unresolved: { 'nginx:1': { status, message: 'Get "https://example.com/v2/": dial tcp: i/o timeout' } },
    },
    options: { findImage },
  });

  it('is refused if it is missing there and on all machines that are up', async () => {
    const none: FindImage = async (image, machines) => {
      assert.deepEqual([image, machines], ['nginx:1', ['i-00000001']]);
      return false;
    };
    assert.match(
      (await problemsOf(web(), swarm(404, none))).join(),
      /^3 services.web.image: is not in its registry.*add `build`/,
    );
  });

  it('gets a note if a machine has it, or may have it', async () => {
    for (const has of [true, undefined]) {
      const { notes } = await planWeb(
        web(),
        swarm(404, async () => has),
      );
      assert.deepEqual(notes, ['nginx:1: not in the registry, so only machines that have the image can run it']);
    }
  });

  it('is not refused if an old engine has asked only a mirror, because a pull also tries Docker Hub', async () => {
    const refusals = async (version: string, Image: string) => {
      const engine = { version, hasMirrors: true, drivers: [], networks: [] };
      const facts = { engine, unresolved: { [Image]: { status: 404, message: 'manifest unknown' } } };
      const options = { findImage: async () => false };
      return (await problemsOf(web({ 'Container.Image': Image }), { facts, options })).length;
    };
    assert.equal(await refusals('24.0.7', 'acme/shop:1'), 0);
    assert.equal(await refusals('25.0.0', 'acme/shop:1'), 1);
    assert.equal(await refusals('24.0.7', 'example.com/shop:1'), 1);
  });

  it('gets the remedy if the limit of pulls is used up', async () => {
    const message = 'toomanyrequests: You have reached your pull rate limit: https://example.com/limit';
    const { notes } = await planWeb(web(), { stderr, facts: { unresolved: { 'nginx:1': { status: 500, message } } } });
    assert.match(notes.join(), /^nginx:1: not checked, .*\(toomanyrequests\).*`registries` in swarm\.yaml/);
  });

  it('gets a note if the registry denies access or does not answer, or if the service runs it already', async () => {
    const notesFor = async (status: number) => (await planWeb(web(), swarm(status, assert.fail))).notes.join();
    for (const status of [401, 403])
      assert.match(await notesFor(status), /^nginx:1: not checked, because the registry denies/);
    assert.match(await notesFor(500), /^nginx:1: not checked, .* can't ask the registry \(i\/o timeout\)$/);
    const current = web({ 'Container.Image': `nginx:1@sha256:${'a'.repeat(64)}` });
    assert.deepEqual((await planWeb(web(), { ...swarm(404, assert.fail), current })).changes, []);
  });
});
