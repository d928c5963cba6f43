import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, utimes } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { documentScript } from '../../../../../lib/aws/ssm/documents/documents.ts';
import type { CommandRunner } from '../../../../../lib/aws/ssm/run-command.ts';
import { systemClock } from '../../../../../lib/base/system-clock.ts';
import { sendJobBatch } from '../../../../../lib/controller/jobs/act.ts';
import { listJobs, parseJobReport } from '../../../../../lib/controller/jobs/observe.ts';
import { StubMachine } from '../../machine.ts';

const ME = 'i-0000000a';
const LONG_AGO = '2020-01-01T00:00:00.123456789Z';
const NO_LEADER = 'rpc error: code = Unknown desc = the swarm has\nno leader';
const RUN = 'report-202606010100';
const IMAGE = '123456789012.dkr.ecr.eu-central-1.amazonaws.com/shop:1';

const service = (Name: string, Labels: object, Replicas: number) => ({
  ...{ ID: Name, CreatedAt: LONG_AGO, UpdatedAt: LONG_AGO },
  Spec: { Name, Labels, Mode: { Replicated: { Replicas } }, TaskTemplate: { ContainerSpec: { Image: IMAGE } } },
});
const TEMPLATE = service('report', { 'everswarm.schedule': '@hourly' }, 0);
const run = (name: string, timeout = '999999999s') =>
  service(name, { 'everswarm.job': name.split('-')[0], 'everswarm.timeout': timeout }, 1);
const task = (ServiceID: string, NodeID: string, State: string, ExitCode = 0) => ({
  ...{ ServiceID, NodeID, DesiredState: 'running', CreatedAt: LONG_AGO, UpdatedAt: LONG_AGO },
  Status: { State, ContainerStatus: { ContainerID: 'c', ExitCode } },
});

/** A manager whose engine forgets each service that it creates, as a restored one does. */
async function manager(services: readonly ReturnType<typeof service>[], tasks: readonly object[] = [], status = 201) {
  const made = await StubMachine.create();
  await made.stub('systemctl', 'echo active');
  await made.stub('docker-credential-everswarm', `echo '{"Username":"AWS","Secret":"a-token"}'`);
  const pidFile = `${made.paths.dockerSocket}.pid`;
  const nodes = ['ready', 'down'].map((State) => ({ ID: State, Status: { State } }));
  const created: { readonly name: string; readonly credentials: unknown }[] = [];
  /** The Swarm has no leader for so many attempts to create a service. */
  let attemptsWithoutLeader = 0;
  let onUnansweredRequest: (() => void) | undefined;
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
    const [label] = JSON.parse(searchParams.get('filters') ?? '{}').label ?? [];
    const lists = {
      '/services': services.filter(({ Spec }) => label in Spec.Labels),
      '/tasks': tasks,
      '/nodes': nodes,
    };
    if (request.method === 'GET') return response.end(JSON.stringify(Reflect.get(lists, pathname)));
    if (onUnansweredRequest) return onUnansweredRequest();
    if (attemptsWithoutLeader-- > 0) return response.writeHead(503).end(JSON.stringify({ message: NO_LEADER }));
    const credentials = JSON.parse(Buffer.from(String(request.headers['x-registry-auth']), 'base64url').toString());
    created.push({ name: JSON.parse(await text(request)).Name, credentials });
    return response.writeHead(status).end('{"message":"rpc error: desc = secret\\nnot found"}');
  });
  await once(server.listen({ path: made.paths.dockerSocket }), 'listening');
  const runner: CommandRunner = {
    async run({ document, parameters }) {
      const { code, ...output } = await made.run(documentScript('demo', document, made.paths), parameters);
      return new Map([[ME, { kind: 'finished', exitCode: code, ...output }]]);
    },
  };
  return {
    made,
    created,
    runner,
    /** The script tries once a second, by a clock that only its sleeps advance. */
    async loseLeader(seconds: number) {
      attemptsWithoutLeader = seconds;
      await this.shiftClock(0);
    },
    /** Starts the run, and leaves its request unanswered. @returns a function that kills the script */
    async startAndHang() {
      await this.shiftClock(0);
      const { promise: requested, resolve } = Promise.withResolvers<void>();
      onUnansweredRequest = resolve;
      const result = this.start();
      await requested;
      const pid = Number(await readFile(pidFile, 'utf8'));
      return async () => {
        process.kill(pid, 'SIGKILL');
        await result;
        onUnansweredRequest = undefined;
      };
    },
    async shiftClock(seconds: number) {
      const program = [
        'import sys, time',
        'slept, now, sleep = [], time.time, time.sleep',
        'time.sleep = lambda seconds: (sleep if seconds < 1 else slept.append)(seconds)',
        `time.monotonic, time.time = lambda: sum(slept), lambda: now() + ${seconds}`,
        'exec(sys.stdin.read())',
      ];
      await made.stub(
        'python3',
        `echo $$ > '${pidFile}'; shift 2; exec "$(PATH=\${PATH#*:} command -v python3)" -IS -c '${program.join('; ')}' "$@"`,
      );
    },
    start(until = Infinity) {
      const command = { step: 'start', run: RUN, job: 'report', via: ME, timeoutSeconds: 60, until } as const;
      const { signal } = new AbortController();
      return sendJobBatch(runner, systemClock, { instanceId: ME, commands: [command], signal });
    },
    async [Symbol.asyncDispose]() {
      server.close();
      await made[Symbol.asyncDispose]();
    },
  };
}

describe('the document that starts a run', { concurrency: true }, () => {
  it('tries once, also if the Swarm forgets the run, and with credentials that no process list shows', async () => {
    await using one = await manager([TEMPLATE]);
    await Promise.all([one.start(), one.start()]);
    assert.deepEqual(await one.start(), { refusals: new Map(), failure: undefined });
    const credentials = { username: 'AWS', password: 'a-token', serveraddress: IMAGE.split('/')[0] };
    assert.deepEqual(one.created, [{ name: RUN, credentials }]);
    assert.doesNotMatch((await one.made.calls()).join(), /Registry-Auth/);
  });

  it('repeats why Docker has refused the run', async () => {
    await using one = await manager([TEMPLATE], [], 400);
    await one.start();
    assert.deepEqual([[...(await one.start()).refusals], one.created.length], [[[RUN, 'secret not found']], 1]);
  });

  it('outlasts two elections', async () => {
    await using one = await manager([TEMPLATE]);
    await one.loseLeader(35);
    assert.deepEqual([(await one.start()).failure, one.created.length], [undefined, 1]);
    await one.shiftClock(600);
    assert.equal((await one.start()).abandoned, undefined);
  });

  it('never repeats an attempt that got no answer, and says so once no request can still take effect', async () => {
    await using one = await manager([TEMPLATE]);
    await one.loseLeader(50);
    assert.match((await one.start()).failure ?? '', /it is unknown whether/);
    assert.equal((await one.start()).abandoned, undefined);
    await one.shiftClock(60);
    assert.deepEqual([(await one.start()).abandoned, one.created], [new Map([[RUN, 'the swarm has no leader']]), []]);
  });

  it('gives up an attempt that was killed, but not one that still waits for its answer', async () => {
    await using one = await manager([TEMPLATE]);
    const askAfter = async (seconds: number) => {
      await one.shiftClock(seconds);
      return (await one.start()).abandoned;
    };
    const kill = await one.startAndHang();
    const whileWaiting = await askAfter(600).finally(kill);
    assert.deepEqual(
      [whileWaiting, await askAfter(0), await askAfter(60)],
      [undefined, undefined, new Map([[RUN, '']])],
    );
    assert.deepEqual(one.created, []);
  });

  it('waits for the last request of an attempt, however long ago the attempt began', async () => {
    await using one = await manager([TEMPLATE]);
    await one.loseLeader(50);
    await one.start();
    const beganAt = new Date(Date.now() - 600_000);
    await utimes(`${one.made.paths.state}/runs/${RUN}`, beganAt, beganAt);
    await one.shiftClock(0);
    assert.equal((await one.start()).abandoned, undefined);
  });

  it('can report several abandoned runs in one answer', async () => {
    const stdout = 'abandoned a\nrefused b abandoned secret\nabandoned c no leader\n';
    const runner: CommandRunner = {
      run: async () => new Map([[ME, { kind: 'finished', exitCode: 1, stdout, stderr: '' }]]),
    };
    const command = { step: 'start', run: 'a', job: 'a', via: ME, timeoutSeconds: 60, until: Infinity } as const;
    const { signal } = new AbortController();
    const { abandoned } = await sendJobBatch(runner, systemClock, { instanceId: ME, commands: [command], signal });
    assert.deepEqual(Object.fromEntries(abandoned ?? []), { a: '', c: 'no leader' });
  });

  it('does nothing when it has expired', async () => {
    await using one = await manager([TEMPLATE]);
    const { failure = '', isReported } = await one.start(Date.parse(LONG_AGO));
    assert.match(failure, /^everswarm: 15 /);
    assert.deepEqual([one.created, isReported], [[], true]);
  });

  it('starts no run of a job that a restore has stopped, and reports that job as stopped', async () => {
    const labels = { 'everswarm.schedule': '@hourly', 'everswarm.stopped-for': 'shop_data' };
    await using one = await manager([service('report', labels, 0)]);
    assert.deepEqual([(await one.start()).failure, one.created.length], [undefined, 0]);
    const listed = await listJobs(one.runner, ME);
    assert.equal(listed.seen && listed.value.templates[0]?.isStopped, true);
  });

  const [EARLIER, LATER] = ['report-202606010000', 'report-202606010200'];
  for (const [what, other, state, starts] of [
    ['a run lasts', run(EARLIER, '1s'), task(EARLIER, 'ready', 'running'), 0],
    ['a run is on a node that is down', run(EARLIER), task(EARLIER, 'down', 'running'), 0],
    ['that run is beyond its time limit', run(EARLIER, '1s'), task(EARLIER, 'down', 'running'), 0],
    ['its node has left the Swarm', run(EARLIER), task(EARLIER, 'gone', 'running'), 1],
    ['a later run has ended', run(LATER), task(LATER, 'ready', 'complete'), 0],
  ] as const) {
    it(`starts ${starts === 0 ? 'none' : 'it'} if ${what}`, async () => {
      await using one = await manager([TEMPLATE, other], [state]);
      assert.deepEqual([(await one.start()).failure, one.created.length], [undefined, starts]);
    });
  }
});

describe('the report about jobs', () => {
  it("tells the phases of runs apart, and survives people's labels and workers' exit codes", async () => {
    const [a = '', b = '', c = '', d = '', e = ''] = [...'abcde'].map((job) => `${job}-202606010100`);
    const odd = service('odd', { 'everswarm.schedule': `\u001b"\n${'x'.repeat(9999)}`, 'everswarm.job': '$(id)' }, 2);
    const tasks = [task(a, 'ready', 'failed', 3), task(b, 'down', 'running'), task(c, 'gone', 'running')];
    const runs = [a, b, c, d, e].map((name) => run(name, '²s'));
    await using one = await manager([TEMPLATE, odd, ...runs], [...tasks, task(d, 'ready', 'failed', -1e12)]);
    const listed = await listJobs(one.runner, ME);
    assert.ok(listed.seen);
    assert.deepEqual(
      listed.value.runs.map(({ phase, end, exitCode }) => [phase, end, exitCode].join(' ').trim()),
      ['over failed 3', 'cut-off', 'over lost', 'over failed', 'waiting'],
    );
    assert.deepEqual(
      listed.value.templates.map(({ name, isIdle }) => [name, isIdle]),
      [
        ['odd', false],
        ['report', true],
      ],
    );
  });

  const [REPORTED, UPDATED] = ['2020-01-01T00:00:05Z', '2020-01-02T00:00:00Z'];
  for (const [what, State, Timestamp, endedAt] of [
    ['its machine has registered with a leader since', 'complete', REPORTED, REPORTED],
    ['its machine has reported only its start', 'orphaned', REPORTED, UPDATED],
    ['its machine claims a time before its start', 'complete', '0000-01-01T00:00:00Z', UPDATED],
    ['its machine claims a time in the future', 'complete', '9999-01-01T00:00:00Z', UPDATED],
  ] as const) {
    it(`knows when a run ended if ${what}`, async () => {
      const ended = { ...task(RUN, 'ready', State), UpdatedAt: UPDATED, Status: { State, Timestamp } };
      await using one = await manager([TEMPLATE, run(RUN)], [ended]);
      const listed = await listJobs(one.runner, ME);
      assert.equal(listed.seen && listed.value.runs[0]?.endedAt, Date.parse(endedAt));
    });
  }

  it('counts for nothing if it may lack a run', () => {
    const reportOf = (list: string) =>
      `everswarm-jobs 1\ninstance ${ME}\njobs ${gzipSync(list).toString('base64')}\nend\n`;
    assert.deepEqual(parseJobReport(reportOf('total 0'), ME), { templates: [], runs: [] });
    for (const list of ['total 1', 'total 1\n{"run":"a;b"}'])
      assert.equal(parseJobReport(reportOf(list), ME), undefined);
  });
});
