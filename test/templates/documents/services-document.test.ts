import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import type { ListedService } from '../../../lib/cluster/seen/service-list.ts';
import { findServiceSymptom } from '../../../lib/cluster/services/symptoms.ts';
import { parseServiceReport } from '../../../lib/controller/observe/services.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

/** The manager's clock stands still at this time. */
const NOW = Date.UTC(2026, 0, 5, 12);
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();

const NODES = [
  { ID: 'up', Spec: { Availability: 'active' }, Status: { State: 'ready' } },
  { ID: 'other', Spec: { Availability: 'active' }, Status: { State: 'unknown' } },
  { ID: 'dead', Spec: { Availability: 'active' }, Status: { State: 'down' } },
  { ID: 'drained', Spec: { Availability: 'drain' }, Status: { State: 'ready' } },
];

interface Task {
  readonly state: string;
  /** Seconds since it was created, and since it last changed. */
  readonly ages: readonly [number, number];
  readonly desired?: string;
  readonly slot?: number;
  readonly node?: string;
  readonly status?: object;
  /** The number of the update that has created the task. */
  readonly forced?: number;
}

interface Given {
  readonly tasks: readonly Task[];
  readonly spec?: object;
  readonly delay?: number;
  readonly hasCheck?: boolean;
  readonly policy?: object;
}

const runs = (more: Partial<Task> = {}): Task => ({ state: 'running', desired: 'running', ages: [900, 890], ...more });
const waits = (age: number, more: Partial<Task> = {}) =>
  runs({ state: 'pending', node: '', ages: [age, age], ...more });
const exits = (ExitCode: number, ages: Task['ages'], more: Partial<Task> = {}): Task => {
  const status = { ContainerStatus: { ExitCode }, Err: 'the password is hunter2' };
  return { state: ExitCode === 0 ? 'complete' : 'failed', ages, status, ...more };
};
const rejected = (age: number, status = {}): Task => ({ state: 'rejected', ages: [age + 1, age], status });
const ENGINE_NOT_READY = { Err: 'cannot create a swarm scoped network when swarm is not active' };
const failedStart = (age: number, runsElsewhere = false) => ({
  failedStarts: [{ nodeId: 'up', age, runsElsewhere, vxlans: [] }],
});
/** The manager can inspect the containers `sick` and `well`. */
const local = (ContainerID: 'sick' | 'well') => ({ status: { ContainerStatus: { ContainerID, ExitCode: 0 } } });
/** A crash loop on a machine whose clock is so many seconds ahead. */
const crashesWithSkew = (skew: number) => [
  ...[50, 30, 10].map((age) => exits(1, [age + 20, age], { status: { Timestamp: ago(age - skew) } })),
  runs({ ages: [10, 4] }),
];
const replicas = (Replicas: number) => ({ Mode: { Replicated: { Replicas } } });
const GLOBAL = { Mode: { Global: {} } };

/**
 * Runs the document on what the engine's API lists: https://docs.docker.com/reference/api/engine/version/v1.47/
 * @param registered seconds since the living machines registered with a leader, which renews their tasks' `UpdatedAt`
 */
async function listed(given: Readonly<Record<string, Given>>, registered = Infinity) {
  const services = Object.entries(given).map(([Name, { spec, delay = 5 }]) => {
    const TaskTemplate = { RestartPolicy: { Delay: delay * 1e9 } };
    return { ID: Name, UpdatedAt: ago(1000), Spec: { Name, TaskTemplate, ...replicas(1), ...spec } };
  });
  const tasks = Object.entries(given).flatMap(([ServiceID, one]) =>
    one.tasks.map(({ state, ages, desired = 'shutdown', slot = 1, node = 'up', status, forced }, Index) => ({
      ...{ ServiceID, Version: { Index }, CreatedAt: ago(ages[0]) },
      UpdatedAt: ago(['', 'dead'].includes(node) ? ages[1] : Math.min(ages[1], registered)),
      ID: `${ServiceID}-${Index}`,
      Spec: one.hasCheck
        ? { ContainerSpec: { Healthcheck: { Test: ['CMD', 'true'] } } }
        : { RestartPolicy: one.policy, ForceUpdate: forced },
      ...{ DesiredState: desired, Status: { State: state, Timestamp: ago(ages[1]), ...status } },
      ...(one.spec !== GLOBAL && { Slot: slot }),
      ...(node !== '' && { NodeID: node }),
    })),
  );
  const made = await StubMachine.create();
  await made.serveEngine();
  for (const [name, list] of Object.entries({ services, tasks, nodes: NODES }))
    await made.put(name, JSON.stringify(list));
  for (const [name, FailingStreak] of Object.entries({ sick: 3, well: 0 }))
    await made.put(name, JSON.stringify({ Config: {}, State: { Health: { Status: 'unhealthy', FailingStreak } } }));
  await made.stub('systemctl', 'echo active');
  await made.stub(
    'curl',
    `case "$*" in */api/token*) echo token ;; */instance-id*) echo ${ME} ;; */_ping*) echo -n OK ;;
      */sick/json) cat sick ;; */well/json) cat well ;; */tasks?filters*) cat tasks ;;
      */tasks) cat tasks ;; */nodes) cat nodes ;; */services) cat services ;; esac`,
  );
  const clock = `import time\ntime.time = lambda: ${NOW / 1000}\n`;
  const script = documentScript('demo', 'services', made.paths).replace(/^(?=PACKED =)/m, clock);
  const { stdout, stderr } = await made.run(script, { sites: '' });
  assert.ok(stdout.length < 24_000);
  return parseServiceReport(stdout, ME) ?? assert.fail(stdout + stderr);
}

const CASES: Readonly<Record<string, readonly [Given, Partial<ListedService>]>> = {
  'works-on-a-node-that-a-new-leader-has-not-heard': [{ tasks: [runs({ node: 'other' })] }, { wanted: 1, running: 1 }],
  'has-no-replicas': [
    { spec: replicas(0), tasks: [exits(1, [20, 10])] },
    { wanted: 0, failures: [] },
  ],
  'is-rejected-by-one-node': [
    { tasks: [rejected(30), rejected(20), runs({ node: 'other', ages: [19, 9] })] },
    failedStart(20_000, true),
  ],
  'was-rejected-once': [{ tasks: [rejected(20), runs({ node: 'other', ages: [19, 9] })] }, failedStart(20_000)],
  'fails-in-the-runtime': [
    { tasks: [exits(128, [9, 4], { status: { Err: 'starting container failed: x' } })] },
    failedStart(4_000),
  ],
  'hangs-before-its-start': [{ tasks: [runs({ state: 'preparing' })] }, failedStart(0)],
  'is-on-a-dead-machine': [{ tasks: [runs({ node: 'dead' })] }, { running: 0, isStarting: false }],
  'has-lost-its-machine': [
    { tasks: [runs({ node: 'dead', desired: 'shutdown' }), waits(30)] },
    { running: 0, unplaced: 1, isStarting: false },
  ],
  'has-just-lost-its-machine': [
    { spec: replicas(2), tasks: [runs({ node: 'dead', desired: 'shutdown' }), waits(9), runs({ slot: 2 })] },
    { running: 1, wasJustWhole: true },
  ],
  'lost-a-machine-before-it-was-whole': [
    {
      spec: replicas(2),
      tasks: [runs({ node: 'dead', desired: 'shutdown' }), waits(9), runs({ slot: 2, ages: [90, 3] })],
    },
    { running: 1 },
  ],
  'gets-no-ip-address': [{ tasks: [waits(30, { state: 'new' })] }, { lacksIpAddress: true, isStarting: false }],
  'has-a-task-that-was-just-created': [{ tasks: [waits(2, { state: 'new' })] }, { isStarting: true }],
  'was-moved-by-a-drain': [
    { tasks: [{ state: 'shutdown', node: 'drained', ages: [900, 25] }, waits(30)] },
    { running: 0, isStarting: true, failures: [] },
  ],
  'was-scaled-down-and-then-moved': [
    { tasks: [{ state: 'shutdown', slot: 2, ages: [2000, 1500] }, waits(30)] },
    { running: 0, isStarting: true },
  ],
  'was-scaled-down-and-then-lost-its-machine': [
    { tasks: [exits(0, [2000, 1500], { slot: 2 }), runs({ node: 'dead', desired: 'shutdown' }), waits(30)] },
    { wanted: 1, running: 0, done: 0 },
  ],
  'crashes-and-runs-just-now': [
    { tasks: [exits(1, [80, 60]), exits(1, [60, 40]), exits(1, [40, 25]), exits(3, [25, 8]), runs({ ages: [8, 2] })] },
    { running: 1, failures: [8_000, 25_000, 40_000], lastEnd: 3 },
  ],
  'failed-long-ago': [
    { tasks: [exits(1, [9000, 7000]), exits(1, [7000, 5000]), exits(1, [5000, 3000]), runs({ ages: [3000, 2990] })] },
    { running: 1, failures: [] },
  ],
  'failed-long-ago-on-a-machine-that-has-just-returned': [
    { tasks: [exits(255, [9000, 20]), runs({ node: 'other', ages: [3000, 2990] })] },
    { running: 1, failures: [] },
  ],
  'has-lost-three-machines-that-returned': [
    {
      tasks: [
        exits(255, [900, 500]),
        exits(255, [650, 260], { forced: 1 }),
        exits(255, [410, 20]),
        rejected(19, ENGINE_NOT_READY),
        { state: 'shutdown', ages: [170, 160] },
        runs({ ages: [18, 12] }),
      ],
    },
    { running: 1, failures: [] },
  ],
  'crashes-since-it-has-lost-its-machine': [
    { tasks: [exits(255, [900, 30]), exits(1, [80, 60]), exits(1, [60, 40]), exits(1, [40, 20])] },
    { failures: [20_000, 40_000, 60_000], lastEnd: 1 },
  ],
  'is-rejected-by-an-engine-that-never-gets-ready': [
    { tasks: [20, 15, 10, 5].map((age) => rejected(age, ENGINE_NOT_READY)) },
    { failures: [5_000, 10_000, 15_000], lastEnd: 'rejected' },
  ],
  'exits-with-255-by-itself': [
    { tasks: [exits(255, [80, 60]), exits(255, [61, 40]), exits(255, [40, 20]), runs({ ages: [19, 12] })] },
    { failures: [20_000, 40_000, 61_000], lastEnd: 255 },
  ],
  'crashes-long-after-an-update-beside-it-was-rolled-back': [
    { tasks: [exits(1, [9000, 20]), exits(1, [5000, 4990], { forced: 1 }), runs({ ages: [20, 14] })] },
    { failures: [20_000] },
  ],
  'crashes-long-after-another-replica-has-started': [
    { spec: replicas(2), tasks: [exits(1, [9000, 20]), runs({ slot: 2 })] },
    { failures: [20_000] },
  ],
  'crashes-where-the-clock-is-behind': [{ tasks: crashesWithSkew(-3600) }, { failures: [10_000, 30_000, 50_000] }],
  'crashes-where-the-clock-is-ahead': [{ tasks: crashesWithSkew(3600) }, { failures: [10_000, 30_000, 50_000] }],
  'has-lost-one-task-of-each-slot': [
    {
      spec: replicas(3),
      tasks: [1, 2, 3].flatMap((slot) => [exits(255, [900, 9], { slot }), runs({ slot, ages: [9, 2] })]),
    },
    { running: 3, failures: [9_000] },
  ],
  'is-unhealthy': [
    { tasks: [exits(1, [50, 5], { status: { Err: 'task: non-zero exit (137): dockerexec: unhealthy container' } })] },
    { wanted: 1, running: 0, lastEnd: 'unhealthy', isStarting: false },
  ],
  'has-no-image': [{ tasks: [{ state: 'rejected', ages: [6, 5] }, waits(5)] }, { lastEnd: 'rejected' }],
  'has-finished': [{ tasks: [exits(0, [900, 899])] }, { wanted: 0, done: 1, failures: [] }],
  'has-finished-after-each-deployment': [
    { policy: { Condition: 'on-failure' }, tasks: [exits(0, [90, 89]), exits(0, [60, 59]), exits(0, [30, 29])] },
    { wanted: 0, failures: [] },
  ],
  'exits-with-0-at-once': [
    { tasks: [exits(0, [14, 8]), exits(0, [8, 2]), waits(2)] },
    { wanted: 1, failures: [2_000, 8_000], lastEnd: 0 },
  ],
  'works-in-rounds': [
    { tasks: [exits(0, [132, 67]), exits(0, [67, 2]), waits(2)] },
    { wanted: 0, failures: [], repeats: true },
  ],
  'has-seeded-again': [{ tasks: [exits(0, [60, 20]), runs({ ages: [20, 14] })] }, { running: 1, repeats: true }],
  'was-stopped-by-a-reboot': [
    { tasks: [exits(0, [600, 2], local('well')), waits(2)] },
    { wanted: 1, failures: [], isStarting: true },
  ],
  'exits-with-0-when-it-is-unhealthy': [
    { tasks: [exits(0, [600, 2], local('sick')), waits(2)] },
    { wanted: 1, failures: [2_000], lastEnd: 'unhealthy' },
  ],
  'was-unhealthy-and-is-not-restarted': [
    { tasks: [exits(0, [600, 2], local('sick'))] },
    { wanted: 1, isAbandoned: true },
  ],
  'was-drained-and-never-restarts': [
    { policy: { Condition: 'none' }, tasks: [{ state: 'shutdown', ages: [900, 25] }] },
    { wanted: 1, isAbandoned: true },
  ],
  'was-drained-during-its-only-run': [
    {
      spec: { Labels: { 'everswarm.runs': 'once' } },
      policy: { Condition: 'none' },
      tasks: [{ state: 'shutdown', ages: [900, 25] }],
    },
    { wanted: 1, wasRunCut: true },
  ],
  'may-be-an-unhealthy-site-on-another-machine': [
    {
      hasCheck: true,
      spec: { Labels: { 'everswarm.host': '*' } },
      tasks: [exits(0, [200, 101]), exits(0, [101, 2]), waits(2)],
    },
    { wanted: 1, isStarting: false, mayBeUnhealthy: true },
  ],
  'has-a-health-check-and-is-between-two-rounds': [
    { hasCheck: true, tasks: [exits(0, [200, 101]), exits(0, [101, 2]), waits(2)] },
    { wanted: 0, done: 1, isBetweenRounds: true },
  ],
  'finds-no-machine-for-its-next-round': [
    { hasCheck: true, tasks: [exits(0, [260, 160]), exits(0, [160, 60]), waits(60)] },
    { wanted: 1, unplaced: 1 },
  ],
  'has-a-health-check-and-pauses-for-an-hour': [
    { hasCheck: true, delay: 3600, tasks: [exits(0, [4590, 900]), waits(900)] },
    { wanted: 0, done: 1 },
  ],
  'has-a-health-check-and-pauses-for-two-minutes': [
    { hasCheck: true, delay: 120, tasks: [exits(0, [220, 60]), waits(60)] },
    { wanted: 0, done: 1 },
  ],
  'runs-each-hour': [
    { delay: 3600, tasks: [exits(0, [902, 900]), waits(900)] },
    { wanted: 0, done: 1 },
  ],
  'is-global': [
    { spec: GLOBAL, tasks: [runs(), exits(1, [900, 50], { node: 'other' }), runs({ node: 'dead' })] },
    { mode: 'global', wanted: 2, running: 1 },
  ],
  'is-a-job': [
    {
      spec: { Mode: { ReplicatedJob: {} } },
      tasks: [exits(0, [9, 5], { desired: 'complete' }), runs({ slot: 2, desired: 'complete' })],
    },
    { mode: 'job', wanted: 1, running: 1, done: 1 },
  ],
  'opts-out': [{ spec: { Labels: { 'everswarm.notify': 'false' } }, tasks: [] }, { isWatched: false }],
  'runs-one-command': [{ spec: { Labels: { 'everswarm.once': '' } }, tasks: [] }, { isWatched: false }],
  'has-a-schedule': [{ spec: { Labels: { 'everswarm.schedule': '' } }, tasks: [] }, { follows: 'clock' }],
  'is-a-run': [
    { spec: { Labels: { 'everswarm.job': 'a' } }, tasks: [] },
    { follows: 'clock', isWatched: false },
  ],
  'follows-its-cpu': [{ spec: { Labels: { 'everswarm.cpu': '60%' } }, tasks: [] }, { follows: 'load' }],
};

describe("a manager's list of services", () => {
  let services: readonly ListedService[] = [];
  const allCases = Object.fromEntries(Object.entries(CASES).map(([name, [given]]) => [name, given]));
  before(async () => {
    ({ services } = await listed(allCases));
  });

  it('is the same after all machines have registered with a new leader', async () => {
    assert.deepEqual((await listed(allCases, 1)).services, services);
  });

  it('calls only those repeating that have just ended with 0 and began again at once', () => {
    assert.deepEqual(services.flatMap(({ name, repeats }) => (repeats ? [name] : [])).sort(), [
      'exits-with-0-at-once',
      'has-seeded-again',
      'works-in-rounds',
    ]);
  });

  it('suspects no failed health check in a service that pauses between its rounds', () => {
    assert.deepEqual(
      services.flatMap(({ name, isBetweenRounds }) => (isBetweenRounds ? [name] : [])),
      ['has-a-health-check-and-is-between-two-rounds', 'works-in-rounds'],
    );
  });

  it('says only of one that it was whole just now', () => {
    assert.deepEqual(
      services.flatMap(({ name, wasJustWhole }) => (wasJustWhole ? [name] : [])),
      ['has-just-lost-its-machine'],
    );
  });

  it('names the cause only for a task that has stayed new', () => {
    const told = services.filter((one) => findServiceSymptom(one, false)?.why.includes('Swarm has no IP address'));
    assert.deepEqual(
      told.map(({ name }) => name),
      ['gets-no-ip-address'],
    );
  });

  for (const [name, [, expected]] of Object.entries(CASES)) {
    it(`knows a service that ${name.replaceAll('-', ' ')}`, () => {
      const found = services.find((one) => one.name === name);
      assert.deepEqual(found, { ...found, ...expected });
    });
  }

  const many = (nameOf: (index: number) => string, isBroken: (index: number) => boolean) => {
    const crashes = (at: number) => [exits(1, [900, at + 90]), exits(1, [800, at * 2]), exits(1, [700, at])];
    const spec = (index: number) => ({ Labels: index % 5 === 1 ? { 'everswarm.host': '*' } : {} });
    const tasks = (index: number) => (isBroken(index) ? crashes(index) : [runs()]);
    const one = (index: number) => [nameOf(index), { spec: spec(index), tasks: tasks(index) }];
    return listed(Object.fromEntries(Array.from({ length: 500 }, (_, index) => one(index))));
  };

  it('has room for 500 services that crash', async () => {
    const list = await many(
      (index) => `preview-${index * 7919}_storefront`,
      () => true,
    );
    assert.equal(list.services.filter(({ failures }) => failures.length === 3).length, 500);
  });

  it('leaves out those that work if the names are too long', async () => {
    const nameOf = (index: number) => `s${createHash('sha512').update(`${index}`).digest('base64url').slice(0, 62)}`;
    const list = await many(nameOf, (index) => index % 5 === 0);
    assert.ok(list.services.length < list.total && list.hasAllSuspects);
    assert.equal(list.services.filter(({ running }) => running === 0).length, 100);
    const names = new Set(list.services.map(({ name }) => name));
    for (let index = 1; index < 500; index += 5) assert.ok(names.has(nameOf(index)), 'it has an address');
  });
});

it('no node has a failed start because of an exit code, a constraint, or a failure that is over', async () => {
  const { services } = await listed({
    exits: { tasks: [exits(128, [9, 4])] },
    moved: { tasks: [rejected(9, { Message: 'task rejected by constraint enforcer' })] },
    started: { tasks: [rejected(30), runs({ ages: [29, 20] })] },
    old: { tasks: [rejected(700)] },
  });
  assert.deepEqual(
    services.map(({ failedStarts }) => failedStarts),
    Array(4).fill(undefined),
  );
});

it('the tasks that two restores have stopped are no failures, unlike tasks that a machine rejects', async () => {
  const rejectedTwice = (Message: string) => ({
    tasks: [rejected(400, { Message }), rejected(100, { Message }), runs({ ages: [100, 60] })],
  });
  const { services } = await listed({
    broken: rejectedTwice('preparing'),
    restored: rejectedTwice('task rejected by constraint enforcer'),
  });
  assert.deepEqual(Object.fromEntries(services.map(({ name, failures }) => [name, failures.length])), {
    broken: 2,
    restored: 0,
  });
});
