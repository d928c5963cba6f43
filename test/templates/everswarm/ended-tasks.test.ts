import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import type { ServiceSpec } from '../../../lib/services/docker/service-spec.ts';
import { isFinishedSeed } from '../../../lib/services/swarm/specs/condition.ts';
import { python, writeFiles } from './resources/python.ts';

/** Runs the steps as the controller does, but sends `force` twice. Prints the cure and the verdict of each task. */
const PROGRAM = `
import base64, contextlib, gzip, io
from everswarm.registration import main
def run(step, tasks):
    sys.argv[3:] = ["everswarm.notify", "false", step, tasks]
    with contextlib.redirect_stdout(io.StringIO()) as output:
        main.main()
    return list(map(json.loads, gzip.decompress(base64.b64decode(output.getvalue().split()[1])).splitlines()[1:]))
found = []
for task in run("list", ""):
    verdicts = [one["verdict"] for one in run("ended", f"{task['id']}:{task['noticedAt']}")]
    for _ in range(2 if verdicts == ["interrupted"] else 0):
        run("force", task["id"])
    if verdicts == ["finished"] and task.get("mayRepeat"):
        run("finish", task["id"])
    found += [task["cure"], *verdicts]
print(json.dumps(" ".join(found)))`;

const DAY = 86_400;
const ago = (seconds: number) => new Date(Date.now() - seconds * 1000).toISOString();

/**
 * A server that a reboot has ended, as Docker 26.1 shows it. All times are in seconds before now. The next engine
 * notices the exit when the Swarm has a leader again.
 */
const REBOOTED = {
  ended: 100,
  engineStarted: 60,
  noticed: 45,
  exitCode: 0,
  hasContainer: true,
  /** The machine's other containers. Those without `ended` still run. */
  others: [] as readonly { readonly started: number; readonly ended?: number }[],
  /** The files in the task's own layer, and below `/volume` those in its unnamed volume. */
  files: {} as Record<string, string>,
  policy: { Condition: 'on-failure' } as object,
  mode: { Replicated: { Replicas: 1 } } as object,
  labels: {} as object,
  service: {} as object,
  spec: {} as object,
  health: undefined as object | undefined,
  laterTasks: [] as readonly object[],
  lockedAgo: 600,
  forceUpdate: 0,
};
type Situation = typeof REBOOTED;

function answersFor(given: Situation, folder: string): Record<string, unknown> {
  const template = { RestartPolicy: given.policy, ContainerSpec: { Image: 'api:1' } };
  const Labels = { 'com.docker.stack.namespace': 'shop', ...given.labels };
  const TaskTemplate = { ...template, ForceUpdate: given.forceUpdate };
  const Spec = { Name: 'api', Labels, Mode: given.mode, TaskTemplate, ...given.spec };
  const lock = { 'everswarm.kept.lock': `${Math.floor(Date.now() / 1000) - given.lockedAgo}` };
  const task = { ServiceID: 'api', NodeID: 'node', DesiredState: 'shutdown', Spec: template };
  const Status = { State: 'complete', Timestamp: ago(given.noticed) };
  const others = given.others.map(({ started, ended }, index) => ({
    Id: `other${index}`,
    Labels: null,
    State: {
      Running: ended === undefined,
      StartedAt: ago(started),
      FinishedAt: ended === undefined ? '0001-01-01T00:00:00Z' : ago(ended),
    },
  }));
  const own = {
    Id: 'box',
    Created: ago(2 * DAY),
    Labels: { 'com.docker.swarm.task.id': 'task' },
    State: {
      Health: given.health,
      Running: false,
      Pid: 0,
      ExitCode: given.exitCode,
      StartedAt: ago(2 * DAY),
      FinishedAt: ago(given.ended),
    },
    Config: {},
    GraphDriver: { Data: { UpperDir: join(folder, 'layer'), LowerDir: join(folder, 'image') } },
    Mounts: [{ Type: 'volume', RW: true, Name: 'a'.repeat(64), Destination: '/data', Source: join(folder, 'volume') }],
  };
  const containers = given.hasContainer ? [own, ...others] : others;
  return {
    '/services': [{ ID: 'api', Version: { Index: 7 }, CreatedAt: ago(2 * DAY), Spec, ...given.service }],
    '/configs': [{ ID: 'release', Version: { Index: 1 }, CreatedAt: ago(700), Spec: { Labels: lock } }],
    '/tasks': [
      { ...task, ID: 'task', CreatedAt: ago(2 * DAY), Status },
      ...given.laterTasks.map((later) => ({ ...task, CreatedAt: ago(30), Status: { State: 'failed' }, ...later })),
    ],
    '/networks/bridge': { Created: ago(given.engineStarted) },
    '/containers/json': containers,
    ...Object.fromEntries(containers.map((container) => [`/containers/${container.Id}/json`, container])),
  };
}

async function checkAndRestart(changes: Partial<Situation>, onWrite: (spec: ServiceSpec) => void = () => {}) {
  const given = { ...REBOOTED, ...changes };
  const writes: string[] = [];
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-ended-'));
  for (const name of ['layer', 'image', 'volume']) await writeFiles(join(folder.path, name), {});
  await writeFiles(folder.path, given.files);
  await using engine = createServer(async (request, response) => {
    const { method, url = '' } = request;
    if (method !== 'GET') {
      writes.push(url);
      const spec = Object(await json(request));
      given.forceUpdate = spec.TaskTemplate.ForceUpdate;
      onWrite(spec);
      response.end();
      return;
    }
    const answer = answersFor(given, folder.path)[new URL(url, 'http://engine').pathname];
    response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer));
  });
  const paths = ['docker.sock', 'memory'].map((name) => join(folder.path, name));
  await once(engine.listen(paths[0]), 'listening');
  return { found: await python(PROGRAM, paths), writes };
}

const RESTARTED: Record<string, Partial<Situation>> = {
  'it was alone on its machine': {},
  'Docker has restarted within three seconds': { ended: 48, engineStarted: 46 },
  'the successor of its machine has come after 50 minutes': { ended: 3_000 },
  'other containers have taken longer to stop': { others: [{ started: DAY, ended: 89 }] },
  'other containers have ended earlier, or started since': { others: [{ started: DAY, ended: 900 }, { started: 40 }] },
  'its policy has max_attempts': { policy: { Condition: 'on-failure', MaxAttempts: 3 } },
  'it has only written its settings': { files: { 'layer/etc/app.conf': 'port=80' } },
  'Swarm has rolled a bad release back': {
    service: { UpdateStatus: { State: 'rollback_completed' } },
    laterTasks: [{ Spec: { ContainerSpec: { Image: 'api:2' } } }],
  },
};

/** The situations without a restart, by the manager's cure and the machine's verdict. */
const SPARED: Record<string, Record<string, Partial<Situation>>> = {
  'force finished': {
    'it has finished a day before the shutdown': { ended: DAY, noticed: DAY - 0.2 },
    'it has finished a minute before the shutdown': { ended: 160, noticed: 159.8 },
    'it has finished a second before the shutdown': { ended: 101, noticed: 100.8 },
    'it has finished after the engine has started': { ended: 50 },
    'a busy engine has noticed its end late': { ended: 200, noticed: 110 },
    'Swarm has renewed its time, but another container ran for a minute longer': {
      ended: 160,
      others: [{ started: DAY, ended: 100 }],
    },
    'Swarm has renewed its time, but another container started a minute later': {
      ended: 180,
      others: [{ started: 120, ended: 100 }],
    },
    'its container has another exit code': { exitCode: 1 },
  },
  force: { 'Docker has removed its container, which also renews its time': { hasContainer: false } },
  'force old': { 'the shutdown was over an hour ago': { ended: 3_700 } },
  'force has-data': {
    'it has files in an unnamed volume': { files: { 'volume/report.pdf': 'scan' } },
    'it has a database outside its volumes': { files: { 'layer/app/db.sqlite': 'SQLite format 3\0' } },
  },
  'wait interrupted': {
    'its service is being updated': { service: { UpdateStatus: { State: 'updating' } } },
    'a release may still write its service': { lockedAgo: 0 },
  },
  'none interrupted': {
    "its service's update is paused": { service: { UpdateStatus: { State: 'paused' } } },
    'Swarm has rolled its forced update back': { laterTasks: [{ Spec: { ForceUpdate: 1 } }] },
  },
  '': {
    'its policy is none': { policy: { Condition: 'none' } },
    'it is a migration': { labels: { 'everswarm.runs': 'once' } },
    'it is a release step': { labels: { 'everswarm.once': 'shop' } },
    'it has a schedule': { labels: { 'everswarm.schedule': '* * * * *' } },
    'it is a job': { mode: { ReplicatedJob: {} } },
    'its service is global': { mode: { Global: {} } },
    'its service has two replicas': { mode: { Replicated: { Replicas: 2 } } },
    'its service has no replicas': { mode: { Replicated: { Replicas: 0 } } },
    'another task is about to start': { laterTasks: [{ DesiredState: 'ready' }] },
  },
};

// test/e2e/shutdowns.long.test.ts causes the shutdowns on real engines.
describe('a task with on-failure that has exited with 0', () => {
  for (const [condition, changes] of Object.entries(RESTARTED)) {
    it(`gets one forced update after a shutdown, although the command is repeated, if ${condition}`, async () => {
      const writes = ['/services/api/update?version=7'];
      assert.deepEqual(await checkAndRestart(changes), { found: 'force interrupted', writes });
    });
  }

  for (const [found, situations] of Object.entries(SPARED)) {
    for (const [condition, changes] of Object.entries(situations)) {
      it(`doesn't run again if ${condition}`, async () => {
        assert.deepEqual(await checkAndRestart(changes), { found, writes: [] });
      });
    }
  }
});

describe('a seed with on-failure', () => {
  const FINISHED = { ended: 50, laterTasks: [{ CreatedAt: ago(3 * DAY) }] };
  async function listWrittenSpecs(changes: Partial<Situation>) {
    const specs: ServiceSpec[] = [];
    await checkAndRestart(changes, (spec) => specs.push(spec));
    return specs;
  }

  it('gets a forced update that Swarm does not roll back when the seed ends', async () => {
    const [spec] = await listWrittenSpecs({ spec: { UpdateConfig: { FailureAction: 'rollback', Monitor: 15e9 } } });
    assert.deepEqual(spec?.UpdateConfig, { FailureAction: 'continue', Monitor: 15e9 });
  });

  it('gets 0 replicas and keeps its task template if it has finished after a failed task', async () => {
    const [spec, ...others] = await listWrittenSpecs(FINISHED);
    assert.ok(isFinishedSeed(spec));
    assert.deepEqual([spec?.TaskTemplate?.ForceUpdate, others], [0, []]);
  });

  const KEEPS_REPLICA: Record<string, Partial<Situation>> = {
    'it has had only one task': { laterTasks: [] },
    'it has failed its health check': { health: { FailingStreak: 3 } },
    'its container has data': { files: { 'volume/report.pdf': 'scan' } },
    'it has a URL': { labels: { 'everswarm.host': 'shop.test' } },
    'a release is under way': { lockedAgo: 0 },
    'a later task has failed': { laterTasks: [{}] },
  };
  for (const [condition, changes] of Object.entries(KEEPS_REPLICA)) {
    it(`keeps its replica if ${condition}`, async () => {
      assert.deepEqual(await listWrittenSpecs({ ...FINISHED, ...changes }), []);
    });
  }
});
