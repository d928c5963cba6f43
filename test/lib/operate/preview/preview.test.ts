import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChangePreview } from '../../../../lib/operate/preview/change-preview.ts';
import { previewChange } from '../../../../lib/operate/preview/preview.ts';
import type { CommittedSpec, GroupSpec } from '../../../../lib/spec/spec.ts';
import {
  addWorker,
  declaredHash,
  instanceId,
  NOW,
  planInput,
  settle,
  type TestCluster,
  terminate,
  wholeCluster,
  zoneAt,
} from '../../../support/cluster.ts';

/** The next version of the spec, with some groups changed. */
function changed(cluster: TestCluster, change: Readonly<Record<string, Partial<GroupSpec>>>): CommittedSpec {
  const { committed } = cluster;
  const groups = Object.fromEntries(
    Object.entries(committed.spec.groups).map(([name, group]) => [name, { ...group, ...change[name] }]),
  );
  return { ...committed, version: committed.version + 1, spec: { ...committed.spec, groups } };
}

function preview(cluster: TestCluster, after: CommittedSpec = cluster.committed): ChangePreview {
  const { observation, records, lastGoodGroups: former, now } = planInput(cluster);
  return previewChange({ before: cluster.committed, after, observation, records, former, now });
}

function steps({ steps: all }: ChangePreview): string[] {
  return all.map(({ what, subject, count }) => `${what} ${subject} ${count}`);
}

function counts({ replaced, launched, ended, inPlace }: ChangePreview): number[] {
  return [replaced, launched, ended, inPlace];
}

test('the preview is empty if nothing is left to do', () => {
  const seen = preview(wholeCluster());
  assert.deepEqual(seen, {
    changes: [],
    steps: [],
    next: [],
    held: [],
    waiting: [],
    replaced: 0,
    launched: 0,
    ended: 0,
    inPlace: 0,
    refused: [],
  });
});

test('new labels and `workloads: false` change managers in place, and each manager counts once', () => {
  const cluster = wholeCluster();
  const seen = preview(cluster, changed(cluster, { managers: { workloads: false, labels: { a: 'b' } } }));
  assert.deepEqual(steps(seen), ['settings managers 3', 'settings managers 3']);
  assert.deepEqual(counts(seen), [0, 0, 0, 3]);
  assert.ok(seen.changes.some(({ path, to, effect }) => `${path} ${to} ${effect}` === CHANGE));
  assert.ok(seen.next.some(({ what }) => what === 'drainNodes'));
});

const CHANGE = 'groups.managers.workloads false in-place';

test('a new instance type replaces the managers one by one, and the leader hands over and comes last', () => {
  const cluster = wholeCluster();
  const seen = preview(cluster, changed(cluster, { managers: { instanceType: 't4g.medium' } }));
  assert.deepEqual(steps(seen), [
    'replace 10.42.1.10 1',
    'replace 10.42.2.10 1',
    'hand-over 10.42.0.10 1',
    'replace 10.42.0.10 1',
  ]);
  assert.deepEqual(counts(seen), [3, 0, 0, 0]);
  assert.match(
    seen.steps[0]?.reason ?? '',
    /^instanceType t4g\.small → t4g\.medium; .*keeps the address and the volume$/,
  );
  assert.match(seen.steps[1]?.reason ?? '', /when the previous one has been healthy for 30 s$/);
  assert.deepEqual(seen.changes, [
    { path: 'groups.managers.instanceType', from: 't4g.small', to: 't4g.medium', effect: 'replace' },
  ]);
  // The planner starts with the same machine.
  assert.equal(seen.next[0]?.subject, instanceId(2));
});

test('a new instance type replaces all workers, and the reason names the update policy', () => {
  const cluster = wholeCluster({ workers: 8 });
  const seen = preview(cluster, changed(cluster, { workers: { instanceType: 't4g.medium' } }));
  assert.deepEqual(steps(seen), ['replace workers 8']);
  assert.match(
    seen.steps[0]?.reason ?? '',
    /up to 1 more than 8, none unavailable, each new machine must be healthy for 15 s/,
  );
});

test('the preview counts launches, terminations and replacements if the size and the type change', () => {
  const cluster = wholeCluster({ workers: 8 });
  const size = (number: number): Partial<GroupSpec> => ({ allocation: { kind: 'size', size: number } });
  assert.deepEqual(counts(preview(cluster, changed(cluster, { workers: size(10) }))), [0, 2, 0, 0]);
  const shrunk = preview(cluster, changed(cluster, { workers: size(5) }));
  assert.deepEqual(counts(shrunk), [0, 0, 3, 0]);
  assert.match(shrunk.steps[0]?.reason ?? '', /^8 machines exist, but the size is 5; drained first: i-/);
  const type = { instanceType: 't4g.medium' };
  assert.deepEqual(counts(preview(cluster, changed(cluster, { workers: { ...size(10), ...type } }))), [8, 2, 0, 0]);
  assert.deepEqual(counts(preview(cluster, changed(cluster, { workers: { ...size(4), ...type } }))), [4, 0, 4, 0]);
});

test('a new machine of a running rollout does not count as surplus', () => {
  const cluster = wholeCluster({ workers: 3 });
  cluster.committed = changed(cluster, { workers: { instanceType: 't4g.medium' } });
  addWorker(cluster, instanceId(200), zoneAt(0));
  const seen = preview(cluster);
  assert.deepEqual(counts(seen), [2, 0, 0, 0]);
});

test('labels change in place, but only on machines that are not replaced', () => {
  const cluster = wholeCluster({ workers: 4 });
  const labels = { labels: { disk: 'ssd' } };
  const seen = preview(cluster, changed(cluster, { workers: labels }));
  assert.deepEqual(steps(seen), ['settings workers 4']);
  assert.deepEqual(counts(seen), [0, 0, 0, 4]);
  cluster.probes = undefined;
  assert.deepEqual(
    counts(preview(cluster, changed(cluster, { workers: labels }))),
    [0, 0, 0, 4],
    'the same without answers of the machines',
  );
  const both = { ...labels, instanceType: 't4g.medium' };
  assert.deepEqual(counts(preview(cluster, changed(cluster, { workers: both }))), [4, 0, 0, 0]);
});

test('a new update policy changes no machine', () => {
  const cluster = wholeCluster();
  const update = cluster.committed.spec.groups['workers']?.update;
  assert.ok(update !== undefined);
  const seen = preview(cluster, changed(cluster, { workers: { update: { ...update, healthySeconds: 60 } } }));
  assert.deepEqual(
    seen.changes.map(({ path, effect }) => `${path} ${effect}`),
    ['groups.workers.update.healthySeconds none'],
  );
  assert.deepEqual(counts(seen), [0, 0, 0, 0]);
});

test('the preview launches a lost manager and terminates one that is no longer declared', () => {
  const cluster = wholeCluster();
  terminate(cluster, instanceId(3));
  const seen = preview(cluster);
  assert.deepEqual(steps(seen), ['launch 10.42.2.10 1']);
  assert.deepEqual(
    seen.next.map(({ what, subject }) => `${what} ${subject}`),
    ['launch 10.42.2.10'],
  );

  const five = wholeCluster({ managers: ['10.42.0.10', '10.42.1.10', '10.42.2.10', '10.42.0.11', '10.42.1.11'] });
  const three: Partial<GroupSpec> = {
    allocation: { kind: 'logicalIds', logicalIds: ['10.42.0.10', '10.42.1.10', '10.42.2.10'] },
  };
  const shrunk = preview(five, changed(five, { managers: three }));
  assert.deepEqual(steps(shrunk), ['end 10.42.1.11 1', 'end 10.42.0.11 1']);
  assert.deepEqual(
    shrunk.refused.map(({ code, what }) => `${code} ${what.slice(0, 26)}`),
    ['needs-deploy groups.managers.allocation'],
  );
});

test('the preview says how to resume or undo a paused rollout', () => {
  const cluster = wholeCluster();
  const before = cluster.committed;
  cluster.committed = changed(cluster, { workers: { instanceType: 't4g.medium' } });
  const pause = { hash: declaredHash(cluster, 'workers'), by: 'ana', reason: 'to look at it', at: NOW };
  const good = cluster.records.rollouts.get('workers')?.good;
  cluster.records.rollouts.set('workers', { group: 'workers', good, pause, resumedAt: undefined });
  const seen = preview(cluster);
  assert.deepEqual(counts(seen), [0, 0, 0, 0]);
  assert.equal(seen.refused[0]?.code, 'paused');
  assert.match(seen.refused[0]?.why ?? '', /paused by ana: to look at it/);
  assert.match(seen.refused[0]?.remedy ?? '', /rollout resume workers.*rollout undo workers/);
  // The pause does not hold the return to the earlier configuration.
  assert.deepEqual(preview(cluster, { ...before, version: 3 }).refused, []);
});

test('the preview refuses to replace the only manager', () => {
  const cluster = wholeCluster({ managers: ['10.42.0.10'] });
  const seen = preview(cluster, changed(cluster, { managers: { instanceType: 't4g.medium' } }));
  assert.deepEqual(counts(seen), [0, 0, 0, 0]);
  assert.deepEqual(
    seen.refused.map(({ code }) => code),
    ['no-majority'],
  );
});

test('a new image replaces machines, but a new name for the same image does not', () => {
  const cluster = wholeCluster();
  const ami = { source: { kind: 'parameter', name: '/image' }, docker: 'preinstalled' } as const;
  const named = changed(cluster, { workers: { ami } });
  assert.deepEqual(counts(preview(cluster, named)), [0, 0, 0, 0]);
  assert.equal(preview(cluster, named).changes[0]?.effect, 'none');
  const image = { imageId: 'ami-2', rootDeviceName: '/dev/xvda', pinnedAt: 0 };
  const other = preview(cluster, { ...named, images: { ...named.images, workers: image } });
  assert.deepEqual(counts(other), [2, 0, 0, 0]);
  assert.deepEqual(other.changes[0], {
    path: 'groups.workers.ami',
    from: 'ami-00000001 (ami-1)',
    to: '/image (ami-2)',
    effect: 'replace',
  });
});

test('changes of the network, registries, ingress, groups and volumes of logical IDs need `cdk deploy`', () => {
  const cluster = wholeCluster();
  const { spec } = cluster.committed;
  const { workers } = spec.groups;
  assert.ok(workers !== undefined);
  const volume = { sizeGiB: 40, type: 'gp3' } as const;
  const after = changed(cluster, { managers: { volume }, workers: { volume } });
  const groups = { ...after.spec.groups, more: workers };
  const network = { ...spec.network, zones: 2 };
  const registries = [{ host: 'ecr' }, { host: 'ghcr.io', secret: 'ghcr' }];
  const seen = preview(cluster, { ...after, spec: { ...after.spec, groups, network, registries, ingress: {} } });
  assert.deepEqual(
    seen.refused.map(({ code, what }) => `${code}: ${what}`),
    [
      'needs-deploy: network.zones: 3 → 2',
      'needs-deploy: registries: - → ecr; ghcr.io ghcr',
      'needs-deploy: ingress: - → a load balancer',
      'needs-deploy: groups.managers.volume: 20 GiB gp3 → 40 GiB gp3',
      'needs-deploy: groups.more: - → swarm-worker, size 2',
    ],
  );
});

test('engine settings and sysctls replace machines, and the preview shows no nested values', () => {
  const cluster = wholeCluster();
  const splunk = (token: string) => ({ 'log-driver': 'splunk', 'log-opts': { 'splunk-token': token } });
  cluster.committed = changed(cluster, { workers: { engine: splunk('hunter2') } });
  const after = changed(cluster, {
    workers: { engine: { ...splunk('hunter3'), mtu: 1400 }, sysctls: { 'vm.a': '1' } },
  });
  const seen = preview(cluster, after);
  assert.deepEqual(counts(seen), [2, 0, 0, 0]);
  assert.deepEqual(
    seen.changes.map(({ path, from, to }) => `${path}: ${from} → ${to}`),
    [
      'groups.workers.engine.log-opts: splunk-token → splunk-token (changed)',
      'groups.workers.engine.mtu: - → 1400',
      'groups.workers.sysctls.vm.a: - → 1',
    ],
  );
});

test('the preview terminates the machines of a removed group', () => {
  const cluster = wholeCluster({ workers: 3 });
  const { workers: _, ...groups } = cluster.committed.spec.groups;
  const after = { ...cluster.committed, version: 2, spec: { ...cluster.committed.spec, groups } };
  assert.deepEqual(steps(preview(cluster, after)), ['end workers 3']);
});

test('the preview refuses all changes while the cluster is being deleted', () => {
  const cluster = wholeCluster();
  cluster.records.mode = 'removing';
  const after = changed(cluster, { workers: { instanceType: 't4g.medium' } });
  const seen = preview(cluster, after);
  assert.deepEqual([counts(seen), seen.refused.map(({ code }) => code)], [[0, 0, 0, 0], ['removing']]);
});

test('the preview leaves out actions that only write records', () => {
  const cluster = wholeCluster();
  cluster.records.rollouts.clear();
  assert.deepEqual(preview(cluster).next, []);
  settle(cluster, 'workers');
  assert.deepEqual(preview(cluster).next, []);
});

test('`logs: cloudwatch` replaces the machines, and needs a deployment if the stack has no log group for them', () => {
  const cluster = wholeCluster();
  const change = changed(cluster, { workers: { logs: 'cloudwatch' } });
  const refused = preview(cluster, change).refused.map(({ code, what }) => `${code} ${what}`);
  assert.deepEqual(refused, ['needs-deploy groups.workers.logs: docker → cloudwatch']);
  const deployment = { ...cluster.committed.deployment, logGroup: 'demo-logs' };
  cluster.committed = { ...cluster.committed, deployment };
  const seen = preview(cluster, { ...change, deployment });
  assert.deepEqual(seen.refused, []);
  assert.deepEqual(steps(seen), ['replace workers 2']);
});
