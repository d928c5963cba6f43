import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MINUTE } from '../../../../../lib/base/time.ts';
import { Cluster } from '../../../../../lib/cluster/cluster.ts';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import type { MachineOrder } from '../../../../../lib/cluster/records.ts';
import type {
  ImpactSeen,
  LocalCopies,
  MachineImpactSeen,
  NodeRoomSeen,
  WorkloadSeen,
} from '../../../../../lib/cluster/seen/impact-seen.ts';
import type { Action } from '../../../../../lib/controller/plan/action.ts';
import { Draft } from '../../../../../lib/controller/plan/draft.ts';
import { addressed, balance, route, targets } from '../../../../support/balancer.ts';
import {
  CHECKED_FLAVOR,
  changeGroup,
  declaredHash,
  nodeIdOf,
  nodesOf,
  planInput,
  type TestCluster,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { keeper } from '../../../../support/local-data.ts';
import { listed, recorded } from '../disks/with-disk.ts';
import { inOperation, M1, M2, M3, W1, W2 } from '../planned.ts';
import { outdate } from '../worlds.ts';

const reason = 'a step that knows nothing of the check';
const terminate = (...instanceIds: string[]): Action => ({ kind: 'terminate', instanceIds, reason });
const drain = (id: string): Action => ({ kind: 'drainNodes', nodeIds: [nodeIdOf(id)], via: M1, reason });
const restart = (instanceId: string, kind: 'restartEngine' | 'rebootMachine' = 'restartEngine'): Action => ({
  kind,
  instanceId,
  suspicion: { instanceId, symptom: 'tasks-fail', since: 0 },
  reason,
});

function workload(machines: readonly string[], change: Partial<WorkloadSeen> = {}): WorkloadSeen {
  const needs = { constraints: [], reserved: { cpus: 0, memoryMiB: 0 }, maxPerNode: 0, hostPorts: [] };
  const image = { image: 'api:1', isImageMissing: false };
  const update = { restart: 'all-at-once', update: 'done', changedFor: 0, stopGrace: 0 } as const;
  const movement = { id: 'api', replicas: machines.length, ...update, unplaced: 0, busyOn: [] };
  const tasks = { runsOn: machines.map(nodeIdOf), isStarting: false, movement };
  return { name: 'api', mode: 'replicated', hosts: [], ...image, ...needs, ...tasks, ...change };
}

/** Each node has 1,000 MiB free, and each machine has answered. */
function answers(
  cluster: TestCluster,
  services: readonly WorkloadSeen[],
  own: Partial<MachineImpactSeen> = {},
): ImpactSeen {
  const nodes = nodesOf(cluster).map(({ id, hostname, role }) => ({
    id,
    attributes: { 'node.id': id, 'node.hostname': hostname, 'node.role': role },
    free: { cpus: 2_000, memoryMiB: 1_000 },
  }));
  const machine = { copies: { volumes: [], images: [] }, launch: { kind: 'allowed' }, ...own } as const;
  return { workloads: { services, nodes }, machines: new Map(cluster.instances.map(({ id }) => [id, machine])) };
}

function planAction(cluster: TestCluster, impact: ImpactSeen | undefined, action: Action) {
  const input = planInput(cluster);
  const draft = new Draft(new Cluster({ ...input, observation: { ...input.observation, impact } }));
  draft.act(action);
  return draft.plan();
}

/** @returns the reason of the hold, or `allowed` */
function judge(cluster: TestCluster, services: readonly WorkloadSeen[], action: Action): string {
  const { actions, held } = planAction(cluster, answers(cluster, services), action);
  return actions.length > 0 ? 'allowed' : (held[0]?.reason ?? 'dropped without a reason');
}

const DENIED = { launch: { kind: 'denied', reason: 'UnauthorizedOperation' } } as const;

function orderReplacement(cluster: TestCluster, instanceId: string, change: Partial<MachineOrder> = {}): void {
  const order = { instanceId, what: 'replace', by: 'ada', reason, at: cluster.now, ...change };
  Object.assign(cluster.records, { orders: new Map([[instanceId, order]]) });
}

/** These machines have failed their trials, so they start no tasks. */
function breakStarts(cluster: TestCluster, ...instanceIds: string[]): void {
  const fault = { services: ['api'], vxlans: [], finding: 'container', since: 0 };
  const machines = instanceIds.map((instanceId) => ({ instanceId, ...fault }));
  Object.assign(cluster.records, { watch: { services: [], ...cluster.records.watch, machines } });
}

describe('the check before a disruption', () => {
  it('stands in front of every step, and asks before the pass acts', () => {
    const cluster = wholeCluster();
    const services = [workload([W1], { isImageMissing: true })];
    for (const action of [terminate(W1), drain(W1), restart(W1), restart(W1, 'rebootMachine')]) {
      assert.match(judge(cluster, services, action), /no longer has the image api:1.* --force"$/, action.kind);
      assert.deepEqual(planAction(cluster, undefined, action).askAboutImpact?.instanceIds, [W1]);
    }
  });

  it('lets the rest of an action through', () => {
    const cluster = wholeCluster();
    const seen = answers(cluster, [workload([W1], { isImageMissing: true })]);
    assert.deepEqual(planAction(cluster, seen, terminate(W1, W2)).actions, [terminate(W2)]);
  });

  it('finishes a removal that has begun', () => {
    const cluster = wholeCluster();
    inOperation(cluster, W1, 'leaving');
    assert.equal(judge(cluster, [workload([W1], { isImageMissing: true })], terminate(W1)), 'allowed');
  });

  it('holds nothing for a global service, or for a service that is down already', () => {
    const services = [
      workload([W1], { mode: 'global', isImageMissing: true }),
      workload([], { constraints: ['node.id==x'] }),
    ];
    assert.equal(judge(wholeCluster(), services, terminate(W1)), 'allowed');
  });

  it('holds nothing for a machine that EC2 retires, whoever has ordered its replacement', () => {
    for (const by of ['the controller', 'ada']) {
      const cluster = wholeCluster();
      orderReplacement(cluster, W1, { by });
      const input = planInput(cluster);
      const impact = answers(cluster, [workload([W1], { isImageMissing: true })], DENIED);
      const checks = { ...input.observation.statusChecks?.get(W1), scheduledEvent: { event: 'instance-retirement' } };
      const observation = { ...input.observation, impact };
      Object.assign(observation, { statusChecks: new Map([[W1, checks]]) });
      assert.equal(new Draft(new Cluster({ ...input, observation })).impact.admit(W1, 'end'), true, by);
    }
  });

  it("accepts no loss for the dashboard's button, which has shown none", () => {
    const cluster = wholeCluster();
    const services = [workload([W1], { constraints: [`node.hostname==${W1}`] })];
    orderReplacement(cluster, W1, { isUnreviewed: true });
    assert.match(judge(cluster, services, terminate(W1)), new RegExp(`run "everswarm machine replace ${W1}"$`));
    assert.equal(judge(cluster, [], terminate(W1)), 'allowed');
    orderReplacement(cluster, W1);
    assert.equal(judge(cluster, services, terminate(W1)), 'allowed');
  });

  it("lets a refresh that keeps going finish after the window, but not on a disk's machine", () => {
    const closes = Date.UTC(2026, 0, 4, 6);
    const judgeRefresh = (minutesLate: number, id: string) => {
      const cluster = wholeCluster();
      cluster.now = closes + minutesLate * MINUTE;
      outdate(cluster, 'managers');
      recorded(cluster, { state: 'used', diskId: 'vol-a', home: '10.42.1.10' });
      const refreshedTo = declaredHash(cluster, 'managers');
      cluster.records.imageChecks.set('managers', { group: 'managers', at: cluster.now, refreshedTo });
      cluster.instances = cluster.instances.map((one) =>
        one.id === M1 ? { ...one, configHash: refreshedTo, launchedAt: closes - 30 * MINUTE } : one,
      );
      return judge(cluster, [], terminate(id));
    };
    assert.deepEqual([judgeRefresh(-20, M2), judgeRefresh(5, M3)], ['allowed', 'allowed']);
    for (const reason of [judgeRefresh(-2, M2), judgeRefresh(5, M2), judgeRefresh(120, M3)]) {
      assert.match(reason, /the refresh continues in the next window/);
    }
  });

  it('keeps the last working task of a failed update, but not of an update that has paused and works', () => {
    const movement = {
      id: 's',
      replicas: 1,
      restart: 'all-at-once',
      changedFor: 0,
      stopGrace: 0,
      unplaced: 0,
      busyOn: [],
    } as const;
    const judgeUpdate = (update: 'failed' | 'paused') =>
      judge(wholeCluster(), [workload([W1], { movement: { ...movement, update } })], terminate(W1));
    assert.match(judgeUpdate('failed'), /only its old tasks on this machine work/);
    assert.equal(judgeUpdate('paused'), 'allowed');
  });

  it('accepts the loss of local data only for the machine and the volume that a command has shown', () => {
    const judgeChange = (instanceId: string, volume: string) => {
      const cluster = wholeCluster();
      listed(cluster, { services: [keeper([W1])] });
      outdate(cluster, 'workers');
      cluster.committed = {
        ...cluster.committed,
        confirmed: { instanceIds: [instanceId], volumes: [volume], services: [] },
      };
      return judge(cluster, [], terminate(W1));
    };
    assert.equal(judgeChange(W1, 'shop_data'), 'allowed');
    for (const reason of [judgeChange(W2, 'shop_data'), judgeChange(W1, 'other')]) assert.match(reason, /shop_data/);
  });

  it("takes a machine's word for its data while the managers can't list all volumes", () => {
    const cluster = wholeCluster();
    listed(cluster, { services: [], isCut: true });
    const seen = answers(cluster, [], { copies: { volumes: ['uploads'], images: [] } });
    assert.match(planAction(cluster, seen, terminate(W1)).held[0]?.reason ?? '', /uploads would be lost/);
    assert.equal(judge(cluster, [], terminate(W1)), 'allowed');
  });

  it('waits for a missing answer, but not forever', () => {
    const cluster = wholeCluster();
    const seen = answers(cluster, [], { launch: { kind: 'unknown' } });
    const first = planAction(cluster, seen, terminate(M2));
    assert.deepEqual([first.actions, first.held], [[], []]);
    cluster.lastWaits = first.waiting.map((wait) => ({ ...wait, since: cluster.now - LIMITS.impactEvidence }));
    assert.deepEqual(planAction(cluster, seen, terminate(M2)).actions, [terminate(M2)]);
    assert.deepEqual(planAction(cluster, { ...seen, isPostponed: true }, terminate(M2)).actions, []);
  });
});

describe("the place of a service's last task", () => {
  const NO_PLACE = /runs only on this machine/;
  const onWorkers = { constraints: ['node.role == Worker'] };

  it('is the successor, unless a constraint names the machine itself', () => {
    const cluster = wholeCluster();
    const pinned = (id: string, constraint: string) => [workload([id], { constraints: [constraint] })];
    assert.equal(judge(cluster, pinned(M2, `node.id==${nodeIdOf(M2)}`), terminate(M2)), 'allowed');
    assert.match(judge(cluster, pinned(M2, `node.id==${nodeIdOf(M2)}`), drain(M2)), NO_PLACE);
    assert.match(judge(cluster, pinned(M2, `node.hostname==${M2}`), terminate(M2)), NO_PLACE);
    assert.match(judge(cluster, pinned(W1, `node.id==${nodeIdOf(W1)}`), terminate(W1)), NO_PLACE);
  });

  it('needs room for all tasks that move', () => {
    const large = { ...onWorkers, reserved: { cpus: 0, memoryMiB: 600 } };
    assert.equal(judge(wholeCluster(), [workload([W1], large)], drain(W1)), 'allowed');
    assert.match(judge(wholeCluster(), [workload([W1], large), workload([W1], large)], drain(W1)), NO_PLACE);
  });

  it('needs its ports in host mode to be free', () => {
    const proxy = { ...onWorkers, hostPorts: ['tcp/80'] };
    assert.match(judge(wholeCluster(), [workload([W1], proxy), workload([W2], proxy)], drain(W1)), NO_PLACE);
  });

  it('is no machine that leaves too', () => {
    const cluster = wholeCluster();
    const services = [workload([W1, W2], onWorkers)];
    assert.equal(judge(cluster, services, drain(W1)), 'allowed');
    inOperation(cluster, W2, 'leaving');
    assert.match(judge(cluster, services, drain(W1)), NO_PLACE);
  });
});

it('the only healthy target of a URL stays, unless a person orders its replacement', () => {
  const cluster = wholeCluster();
  const unhealthy = { state: 'unhealthy' } as const;
  balance(cluster, [addressed('shop')], [route('shop', { targets: targets(unhealthy, {}, unhealthy) })]);
  assert.match(judge(cluster, [], terminate(M2)), /only healthy target of shop/);
  assert.match(judge(cluster, [], restart(M2)), /only healthy target of shop/);
  assert.equal(judge(cluster, [], terminate(M1)), 'allowed');
  orderReplacement(cluster, M2);
  assert.equal(judge(cluster, [], terminate(M2)), 'allowed');
});

describe("what a service's only other worker says about itself (Safety 17)", () => {
  const needs = { constraints: ['node.role==worker', `node.hostname!=${M1}`], reserved: { cpus: 0, memoryMiB: 600 } };
  const api = workload([W1], needs);

  function mayRestart(cluster: TestCluster, services: readonly WorkloadSeen[], claims: Partial<NodeRoomSeen>): boolean {
    const seen = answers(cluster, services);
    const nodes = seen.workloads?.nodes?.map((node) => (node.id === nodeIdOf(W2) ? { ...node, ...claims } : node));
    return planAction(cluster, { ...seen, workloads: { services, nodes } }, restart(W1)).actions.length > 0;
  }

  it('holds no repair', () => {
    const cluster = wholeCluster();
    breakStarts(cluster, W1, W2);
    assert.ok(mayRestart(cluster, [api], {}));
    assert.ok(mayRestart(cluster, [api], { free: { cpus: 0, memoryMiB: 0 } }));
    assert.ok(mayRestart(cluster, [api], { attributes: { 'node.role': 'worker', 'node.hostname': M1 } }));
    changeGroup(cluster, 'workers', { labels: { tier: 'web' } });
    const labelled = workload([W1], { constraints: ['node.role==worker', 'engine.labels.tier==web'] });
    assert.ok(mayRestart(cluster, [labelled], { attributes: { 'node.role': 'worker', 'engine.labels.tier': '' } }));
  });

  it("is not needed to see that the worker's tasks fill it", () => {
    const cluster = wholeCluster();
    breakStarts(cluster, W1);
    const filler = workload([W2], { name: 'filler', reserved: { cpus: 0, memoryMiB: 1_500 } });
    assert.equal(mayRestart(cluster, [api, filler], { free: { cpus: 2_000, memoryMiB: 100 } }), false);
  });

  it('counts before a drain that repairs nothing, and the same word of a manager always counts', () => {
    const cluster = wholeCluster();
    breakStarts(cluster, W2);
    assert.match(judge(cluster, [api], drain(W1)), /runs only on this machine/);
    breakStarts(cluster, M1, M2, M3);
    const onManagers = workload([M2], { constraints: ['node.role==manager'] });
    assert.match(judge(cluster, [onManagers], restart(M2)), /runs only on this machine/);
  });
});

describe('the last proxy of a cluster without a load balancer', () => {
  const LAST_PROXY = /visitors reach your sites only through the task of caddy/;
  const caddy = (...machines: string[]) => workload(machines, { name: 'caddy', hostPorts: ['tcp/443'] });
  const site = (...machines: string[]) => workload(machines, { hosts: ['shop.example.com'] });

  function createCluster(): TestCluster {
    const cluster = wholeCluster();
    const ports = [{ protocol: 'tcp' as const, from: 443, to: 443, source: '0.0.0.0/0' }];
    changeGroup(cluster, 'managers', { flavors: [{ ...CHECKED_FLAVOR, ports }] });
    return cluster;
  }

  it('stays, unless a person accepts the outage', () => {
    const cluster = createCluster();
    for (const action of [drain(W1), restart(W1), terminate(W1)]) {
      assert.match(judge(cluster, [caddy(W1), site(W2)], action), LAST_PROXY, action.kind);
    }
    outdate(cluster, 'workers');
    assert.equal(judge(cluster, [caddy(W1), site(W2)], terminate(W1)), 'allowed');
  });

  it('holds nothing if another machine has a proxy, or if no site works', () => {
    assert.equal(judge(createCluster(), [caddy(W1, W2), site(W2)], drain(W1)), 'allowed');
    assert.equal(judge(createCluster(), [caddy(W1), site()], drain(W1)), 'allowed');
  });

  it('holds no repair because a worker denies running its own task of the proxy (Safety 17)', () => {
    const judgeRepair = (wanted: number) => {
      const cluster = createCluster();
      const known = { at: cluster.now, services: [{ name: 'caddy', running: 1, wanted, volumes: [] }] };
      Object.assign(cluster.records, { watch: { services: [], known } });
      breakStarts(cluster, W1);
      return judge(cluster, [caddy(W1), site(W2)], restart(W1));
    };
    assert.match(judgeRepair(1), LAST_PROXY);
    assert.equal(judgeRepair(2), 'allowed');
  });
});

describe('data that is in no named volume', () => {
  const UPLOAD = { service: 'api', path: '/app/uploads', file: '/app/uploads/cat.png' };
  const having = (copies: Partial<LocalCopies>) => ({ copies: { volumes: [], images: [], ...copies } });
  function judgeData(copies: Partial<LocalCopies>, action: Action, service = {}, cluster = wholeCluster()): string {
    const seen = answers(cluster, [workload([W1, M2], service)], having(copies));
    const { actions, held } = planAction(cluster, seen, action);
    return actions.length > 0 ? 'allowed' : (held[0]?.reason ?? 'waits');
  }

  it('keeps its machine from a drain and a replacement, also if that machine passes its EBS volume on', () => {
    for (const action of [terminate(W1), drain(W1), terminate(M2)])
      assert.match(judgeData({ taskData: [UPLOAD] }, action), /"everswarm volumes keep api:\/app\/uploads"/);
    const database = { ...UPLOAD, source: '/srv/db' };
    assert.match(judgeData({ taskData: [database] }, terminate(M2)), /machine's folder \/srv\/db would be lost/);
  });

  it('holds nothing if it may be lost, or if it belongs to a job or a global service', () => {
    const judgeFor = (service: Partial<WorkloadSeen>) => judgeData({ taskData: [UPLOAD] }, terminate(W1), service);
    const services = [
      { disposablePaths: ['/'] },
      { disposablePaths: ['/app/uploads'] },
      { mode: 'job' },
      { mode: 'global' },
    ] as const;
    for (const service of services) assert.equal(judgeFor(service), 'allowed');
    assert.match(judgeFor({ disposablePaths: ['/app/up'] }), /would be lost/);
  });

  it("delays neither a repair nor a person's order", () => {
    const [broken, ordered] = [wholeCluster(), wholeCluster()];
    breakStarts(broken, W1);
    orderReplacement(ordered, W1);
    const copies = { taskData: [UPLOAD], isUnfinished: true };
    for (const cluster of [broken, ordered]) assert.equal(judgeData(copies, terminate(W1), {}, cluster), 'allowed');
    assert.equal(judgeData(copies, restart(W1)), 'allowed');
  });

  it('keeps a machine with a stopped container, unless the whole service has ended, as a migration does', () => {
    const taskData = [{ ...UPLOAD, stoppedContainer: 'c0ffeec0ffee' }];
    assert.match(
      judgeData({ taskData }, terminate(W1)),
      /docker cp c0ffeec0ffee:\/app\/uploads .*docker rm c0ffeec0ffee/,
    );
    assert.equal(judgeData({ taskData }, terminate(W1), { runsOn: [] }), 'allowed');
  });

  it('keeps a machine with a stopped container while `volumes keep` has stopped the service', () => {
    const taskData = [{ ...UPLOAD, stoppedContainer: 'c0ffeec0ffee' }];
    // The next task first waits for the previous one's end, and then for its disk.
    for (const waiting of [{ update: 'running' }, { unplaced: 1 }] as const) {
      const movement = { ...workload([W1]).movement, ...waiting };
      assert.match(judgeData({ taskData }, terminate(W1), { runsOn: [], movement }), /docker cp c0ffeec0ffee:/);
    }
  });

  it('keeps a machine with a crashed container while the next task of its service starts', () => {
    const taskData = [{ ...UPLOAD, stoppedContainer: 'c0ffeec0ffee' }];
    assert.match(judgeData({ taskData }, terminate(W1), { runsOn: [], isStarting: true }), /docker cp c0ffeec0ffee:/);
  });

  it('is unknown while a search is unfinished', () => {
    assert.equal(judgeData({ isUnfinished: true }, terminate(W1)), 'waits');
  });

  it('keeps a worker that has files which a rollback has saved, but no machine whose volumes survive', () => {
    assert.match(judgeData({ saved: ['shop_saved'] }, terminate(W1)), /volumes keep shop_saved --from i-/);
    assert.equal(judgeData({ saved: ['shop_saved'] }, terminate(M2)), 'allowed');
  });
});
