import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { GetCommandInvocationResult } from '@aws-sdk/client-ssm';
import { createVirtualClock } from '../../../../lab/sim/clock.ts';
import { type CommandOutcome, createCommandRunner } from '../../../../lib/aws/ssm/run-command.ts';
import { awsError, fakeSsm } from '../../../support/fake-aws.ts';
import { manager, run, success } from './fake-commands.ts';

describe('run command', () => {
  it('returns the outcome of each machine and polls soon', async () => {
    const { ssm, sent } = manager({
      'i-a': () => success('hello'),
      'i-b': (look) =>
        look < 3
          ? { Status: 'InProgress' }
          : { Status: 'Failed', StatusDetails: 'Failed', ResponseCode: 12, StandardErrorContent: 'busy' },
    });
    const { outcomes, seconds } = await run(ssm, { instanceIds: ['i-a', 'i-b'], parameters: { fence: '7' } });
    assert.deepEqual(outcomes.get('i-a'), { kind: 'finished', exitCode: 0, stdout: 'hello', stderr: '' });
    assert.deepEqual(outcomes.get('i-b'), { kind: 'finished', exitCode: 12, stdout: '', stderr: 'busy' });
    assert.deepEqual(sent[0]?.Parameters, { fence: ['7'] });
    assert.equal(sent[0]?.TimeoutSeconds, 30);
    assert.equal(seconds, 1.25);
  });

  it('polls often at first if a person waits, and later once a second', async () => {
    for (const [looks, expected] of [
      [5, 0.75],
      [14, 4.5],
    ] as const) {
      const { ssm } = manager({ 'i-a': (look) => (look < looks ? { Status: 'InProgress' } : success('')) });
      assert.equal((await run(ssm, { instanceIds: ['i-a'], isUrgent: true })).seconds, expected);
    }
  });

  for (const needed of [200, 600, 1_050]) {
    it(`learns that a command needs ${needed} ms, and then finds its end with few polls`, async () => {
      const clock = createVirtualClock(0);
      let [sent, polls, late] = [0, 0, 0];
      const { ssm } = manager({
        'i-a': () => {
          polls += 1;
          late = clock.monotonic() - sent - needed;
          return late < 0 ? { Status: 'InProgress' } : success('');
        },
      });
      const runner = createCommandRunner({ ssm, clock, cluster: 'demo' });
      for (const isUrgent of [false, true]) {
        [sent, polls] = [clock.monotonic(), 0];
        const running = runner.run({ document: 'session', instanceIds: ['i-a'], parameters: {}, isUrgent });
        await clock.run(() => false, 60_000);
        await running;
      }
      assert.ok(late >= 0 && late < 125 && polls <= 4, `${late} ms late after ${polls} polls`);
    });
  }

  it('polls again if the invocation is not listed yet or AWS throttles', async () => {
    const errors = ['InvocationDoesNotExist', 'InvalidPluginName', 'ThrottlingException'].map((code) => awsError(code));
    const { ssm } = manager({ 'i-a': () => errors.shift() ?? success('') });
    assert.equal((await run(ssm, { instanceIds: ['i-a'] })).outcomes.get('i-a')?.kind, 'finished');
  });

  it('distinguishes machines that are offline from commands that time out', async () => {
    const { ssm } = manager({ 'i-a': () => ({ Status: 'Pending' }), 'i-b': () => ({ Status: 'InProgress' }) });
    const { outcomes, seconds } = await run(ssm, { instanceIds: ['i-a', 'i-b'] });
    assert.equal(outcomes.get('i-a')?.kind, 'offline');
    assert.equal(outcomes.get('i-b')?.kind, 'timeout');
    assert.ok(seconds >= 12 && seconds < 13, String(seconds));
  });

  for (const [who, late, kind] of [
    ['most managers', ['m1', 'm2'], 'finished'],
    ['most other machines', ['w1', 'w2'], 'finished'],
    ['one machine of each kind', ['m1', 'w1'], 'timeout'],
  ] as const) {
    it(`ends with "${kind}" for late scripts on ${who}`, async () => {
      const instanceIds = ['m1', 'm2', 'm3', 'w1', 'w2'];
      const script = (id: string) => (look: number) =>
        late.some((one) => one === id) && look < 16 ? ({ Status: 'InProgress' } as const) : success('');
      const { ssm } = manager(Object.fromEntries(instanceIds.map((id) => [id, script(id)])));
      const { outcomes } = await run(ssm, { instanceIds, alone: new Set(['m1', 'm2', 'm3']), majoritySeconds: 16 });
      assert.deepEqual(
        late.map((id) => outcomes.get(id)?.kind),
        [kind, kind],
      );
    });
  }

  it('waits for a script without a start time, also after it has seen one with a start time', async () => {
    const started = { Status: 'InProgress', ExecutionStartDateTime: '2026-12-23T12:00:00Z' } as const;
    const { ssm } = manager({
      'i-a': (look) => (look < 2 ? started : success('')),
      'i-b': (look) => (look < 10 ? { Status: 'InProgress', ExecutionStartDateTime: '' } : success('')),
    });
    const { outcomes, seconds } = await run(ssm, { instanceIds: ['i-a', 'i-b'] });
    assert.equal(outcomes.get('i-b')?.kind, 'finished');
    assert.ok(seconds > 5, String(seconds));
  });

  it('does not blame the agent while AWS throttles the polls', async () => {
    const throttled = awsError('ThrottlingException');
    const { ssm } = manager({ 'i-a': (look) => (look < 10 ? throttled : success('')), 'i-b': () => throttled });
    const { outcomes } = await run(ssm, { instanceIds: ['i-a', 'i-b'] });
    assert.equal(outcomes.get('i-a')?.kind, 'finished');
    assert.deepEqual(outcomes.get('i-b'), {
      kind: 'timeout',
      reason:
        'Systems Manager did not show the result within 12 s: GetCommandInvocation failed with ThrottlingException',
    });
  });

  it('sends a throttled command again, but not after its delivery time', async () => {
    for (const [refusals, kind, sends] of [
      [2, 'finished', 3],
      [99, 'failed', 5],
    ] as const) {
      let sent = 0;
      const ssm = fakeSsm((command) => {
        if (command !== 'SendCommandCommand') return { ...success(''), $metadata: {} };
        if (++sent <= refusals) throw awsError('ThrottlingException');
        return { Command: { CommandId: 'c1' }, $metadata: {} };
      });
      const { outcomes } = await run(ssm, { instanceIds: ['i-a'] });
      assert.deepEqual([outcomes.get('i-a')?.kind, sent], [kind, sends]);
    }
  });

  it('stops waiting on request, and returns the outcomes that it has', async () => {
    const stop = new AbortController();
    const answers = manager({
      'i-a': () => success('hello'),
      'i-b': (look) => {
        if (look === 3) stop.abort();
        return { Status: 'InProgress' };
      },
    });
    const { outcomes, seconds } = await run(answers.ssm, { instanceIds: ['i-a', 'i-b'], signal: stop.signal });
    assert.deepEqual([outcomes.get('i-a')?.kind, outcomes.get('i-b')?.kind], ['finished', 'timeout']);
    assert.equal(seconds, 1.25);
  });

  it('maps the statuses of Systems Manager to outcomes', async () => {
    const ends: [GetCommandInvocationResult, CommandOutcome['kind']][] = [
      [{ Status: 'TimedOut', StatusDetails: 'Delivery Timed Out' }, 'offline'],
      [{ Status: 'TimedOut', StatusDetails: 'DeliveryTimedOut' }, 'offline'],
      [{ Status: 'TimedOut', StatusDetails: 'ExecutionTimedOut' }, 'timeout'],
      [{ Status: 'Cancelled', StatusDetails: 'Cancelled' }, 'failed'],
      [{ Status: 'Failed', StatusDetails: 'Undeliverable' }, 'offline'],
      [{ Status: 'Failed', StatusDetails: 'Failed', ResponseCode: -1 }, 'failed'],
    ];
    for (const [answer, kind] of ends) {
      const { ssm } = manager({ 'i-a': () => answer });
      assert.equal((await run(ssm, { instanceIds: ['i-a'] })).outcomes.get('i-a')?.kind, kind, answer.StatusDetails);
    }
  });

  it('removes escape sequences from the output and keeps its lines', async () => {
    const said = 'a\u001b[2J\nb\u202e';
    const { ssm } = manager({
      'i-a': () => success(said),
      'i-b': () => ({ Status: 'Failed', ResponseCode: 1, StandardErrorContent: said }),
      'i-c': () => ({ Status: 'Failed', ResponseCode: -1, StandardErrorContent: said }),
    });
    const { outcomes } = await run(ssm, { instanceIds: ['i-a', 'i-b', 'i-c'] });
    assert.deepEqual(outcomes.get('i-a'), { kind: 'finished', exitCode: 0, stdout: 'a\nb�', stderr: '' });
    assert.deepEqual(outcomes.get('i-b'), { kind: 'finished', exitCode: 1, stdout: '', stderr: 'a\nb�' });
    const unstarted = outcomes.get('i-c');
    assert.equal(unstarted?.kind === 'failed' && unstarted.reason, 'the script was not started: a b�');
  });

  const dozen = Array.from({ length: 12 }, (_, index) => `i-${index}`);
  const allButFourth = dozen.map((id) => (id === 'i-3' ? 'offline' : 'finished'));

  it('skips machines without an agent and sends to the others', async () => {
    const { ssm, unregistered, offline, sent } = manager(
      Object.fromEntries(dozen.map((id) => [id, () => success('')])),
    );
    unregistered.add('i-3');
    offline.add('i-3');
    const { outcomes } = await run(ssm, { instanceIds: dozen });
    assert.deepEqual(
      dozen.map((id) => outcomes.get(id)?.kind),
      allButFourth,
    );
    assert.deepEqual(
      sent.map(({ InstanceIds }) => InstanceIds),
      [dozen.filter((id) => id !== 'i-3')],
    );
  });

  it('sends to each half if the list still shows a dead agent as online', async () => {
    const { ssm, unregistered } = manager(Object.fromEntries(dozen.map((id) => [id, () => success('')])));
    unregistered.add('i-3');
    const { outcomes } = await run(ssm, { instanceIds: dozen });
    assert.deepEqual(
      dozen.map((id) => outcomes.get(id)?.kind),
      allButFourth,
    );
  });

  it('sends to 50 machines with one command', async () => {
    const ids = Array.from({ length: 120 }, (_, index) => `i-${index}`);
    const { ssm, sent } = manager(Object.fromEntries(ids.map((id) => [id, () => success('')])));
    const { outcomes } = await run(ssm, { instanceIds: ids });
    assert.equal(outcomes.size, 120);
    assert.deepEqual(
      sent.map(({ InstanceIds }) => InstanceIds?.length),
      [50, 50, 20],
    );
  });

  it('returns an error as an outcome, and nothing for no machines', async () => {
    const denied = fakeSsm(() => {
      throw awsError('AccessDeniedException');
    });
    const { outcomes } = await run(denied, { instanceIds: ['i-a'] });
    const outcome = outcomes.get('i-a');
    assert.equal(outcome?.kind === 'failed' && outcome.code, 'AccessDeniedException');
    assert.equal((await run(denied, { instanceIds: [] })).outcomes.size, 0);
  });
});
