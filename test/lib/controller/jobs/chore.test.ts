import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterWithQuorum } from '../../../../lib/cluster/cluster.ts';
import type { Records } from '../../../../lib/cluster/records.ts';
import type { JobBatchResult } from '../../../../lib/controller/jobs/act.ts';
import { JobChore } from '../../../../lib/controller/jobs/chore.ts';
import { planJobs } from '../../../../lib/controller/jobs/plan/jobs.ts';
import { createMemoryStore } from '../../../support/memory-store.ts';
import { at, Scene } from './plan/scene.ts';

interface Check {
  /** What an earlier pass has read. */
  readonly records?: Records;
  readonly mayAct?: () => boolean;
  /** What the machine answers, instead of obeying. */
  readonly answer?: JobBatchResult;
  /** Milliseconds for which Lambda freezes the function after the manager has answered. */
  readonly frozenFor?: number;
  /** The instances that the repair loop sees after the manager has answered. */
  readonly newest?: readonly object[];
}

async function stage(schedule: string) {
  let now = 0;
  const sleep = async (time: number) => {
    now += time;
  };
  const clock = { now: () => now, monotonic: () => now, sleep };
  const store = createMemoryStore({ clock });
  const scene = new Scene(schedule);
  const sent: string[] = [];
  const instancesById = new Map<string, { state: string }>();
  async function check(minutes: number, { records, mayAct = () => true, answer, frozenFor = 0, newest }: Check = {}) {
    now = at(minutes);
    const chore = new JobChore({
      store,
      clock,
      plan: planJobs,
      async list() {
        const value = scene.list(now);
        await sleep(frozenFor);
        return { seen: true, value };
      },
      async send({ instanceId, commands }) {
        const stored = (await store.load()).records.jobs?.jobs[0]?.runs[0];
        sent.push(`${commands[0].step} on ${instanceId} when ${stored?.outcome}`);
        for (const command of answer === undefined ? commands : []) scene.obey(command, now);
        return answer ?? { refusals: new Map() };
      },
    });
    const swarm = { machines: new Map([['n1', 'i-worker']]) };
    const cluster: ClusterWithQuorum = Object({
      records: records ?? (await store.load()).records,
      swarm,
      instances: [...instancesById].map(([id, instance]) => ({ id, ...instance })),
      instancesById,
      committed: { spec: { groups: {} } },
    });
    const list = { services: [], total: 0, hasAllSuspects: true };
    const readNewestPass = () => newest && { cluster: Object({ ...cluster, instances: newest }), waits: [] };
    const { signal } = new AbortController();
    await chore.run({ cluster, list, via: 'i-1', signal, mayAct: async () => mayAct(), readNewestPass });
  }
  await check(0.5);
  return { store, scene, sent, check, instancesById };
}

describe('the chore for jobs', () => {
  it('stores a claim before it starts the run, and stops the run on its machine', async () => {
    const { scene, sent, check } = await stage('1 0 * * *');
    scene.minutes = Infinity;
    for (const minutes of [1, 61]) await check(minutes);
    assert.deepEqual(sent, ['start on i-1 when starting', 'stop on i-worker when running']);
  });

  it('cancels a run at once if its machine cannot stop it, but waits for a silent machine', async () => {
    const { scene, sent, check } = await stage('1 0 * * *');
    scene.minutes = Infinity;
    await check(1);
    const answer = { refusals: new Map(), failure: 'the engine does not answer' };
    await assert.rejects(check(61, { answer }));
    await assert.rejects(check(62, { answer: { ...answer, isReported: true } }));
    const stop = 'stop on i-worker when running';
    assert.deepEqual(sent.slice(1), [stop, stop, 'cancel on i-1 when running']);
  });

  it('repeats a start only until the claimed manager has ended', async () => {
    const { sent, check, instancesById } = await stage('1 0 * * *');
    const answer = { refusals: new Map(), failure: 'its SSM agent is not registered' };
    for (const minutes of [1, 2]) await assert.rejects(check(minutes, { answer }));
    instancesById.set('i-1', { state: 'shutting-down' });
    await check(3, { answer });
    assert.deepEqual(sent, ['start on i-1 when starting', 'start on i-1 when starting']);
  });

  it('gives up a start only if its own manager was terminated before the jobs were listed (Safety 26)', async () => {
    const { store, check, instancesById } = await stage('@hourly');
    const outcomeAfter = async (minutes: number, more: Check = {}) => {
      await check(minutes, { answer: { refusals: new Map() }, ...more });
      return (await store.load()).records.jobs?.jobs[0]?.runs[0]?.outcome;
    };
    await outcomeAfter(60);
    instancesById.set('i-2', { state: 'terminated' });
    for (const state of ['shutting-down', 'stopping', 'stopped']) {
      instancesById.set('i-1', { state });
      assert.equal(await outcomeAfter(61), 'starting', state);
    }
    assert.equal(await outcomeAfter(62, { newest: [{ id: 'i-1', state: 'terminated' }] }), 'starting');
    instancesById.set('i-1', { state: 'terminated' });
    assert.equal(await outcomeAfter(63), 'missed');
  });

  it('reports an abandoned run as missed at once, but not because another job has one (Safety 26)', async () => {
    const { store, check } = await stage('@hourly');
    const noticesAfter = async (minutes: number, run: string) => {
      await check(minutes, { answer: { refusals: new Map(), abandoned: new Map([[run, '']]) } });
      return (await store.unsent()).map(({ notice }) => notice.type);
    };
    assert.deepEqual(await noticesAfter(60, 'backup-202606010100'), []);
    assert.deepEqual(await noticesAfter(62, 'report-202606010100'), ['Job Missed']);
  });

  for (const [lastError, why] of [
    ['', 'the Swarm did not answer the request to start it'],
    ['raft: no space left', 'Docker could not start it: raft: no space left'],
  ] as const) {
    it(`says why a run was abandoned: ${why}`, async () => {
      const { store, check } = await stage('@hourly');
      await check(60, { answer: { refusals: new Map(), abandoned: new Map([['report-202606010100', lastError]]) } });
      assert.equal((await store.load()).records.jobs?.jobs[0]?.runs[0]?.why, why);
    });
  }

  it('writes nothing while nothing changes', async () => {
    const { store, check } = await stage('@hourly');
    for (const minutes of [1, 2]) await check(minutes);
    assert.equal((await store.load()).records.jobs?.revision, 1);
  });

  it('sends nothing if another controller has claimed the run, or if it loses the lease', async () => {
    const { store, sent, check } = await stage('@hourly');
    const { records } = await store.load();
    const answers = [true, false];
    await check(60, { mayAct: () => answers.shift() === true });
    await check(60.1, { records });
    assert.deepEqual(sent, []);
  });

  it('decides no due time by a list from before a freeze', async () => {
    const { store, check } = await stage('@hourly');
    await assert.rejects(check(59, { frozenFor: 90_000 }), { code: 'JobsUnknown' });
    assert.deepEqual((await store.load()).records.jobs?.jobs[0]?.runs, []);
  });

  it('catches up when two minutes are due at one wake-up', async () => {
    const { scene, check } = await stage('* * * * *');
    await check(2.01);
    assert.deepEqual(scene.started, [1, 2]);
  });

  it('logs a refusal as an event at once, and fails if a command does', async () => {
    const { store, check } = await stage('@hourly');
    await check(60, { answer: { refusals: new Map([['report-202606010100', 'no such network']]) } });
    const [{ reason, notice } = assert.fail()] = await store.unsent();
    const why = 'Docker refused it: no such network';
    assert.equal(reason, `the run of 2026-06-01 01:00 UTC failed: ${why}; run \`everswarm jobs report\``);
    assert.deepEqual(
      [notice.type, notice.job],
      ['Job Failed', { name: 'report', outcome: 'failed', why, due: '2026-06-01T01:00:00.000Z' }],
    );
    const answer = { refusals: new Map(), failure: 'its agent is offline' };
    await assert.rejects(check(120, { answer }), { code: 'JobCommandFailed', message: answer.failure });
  });
});
