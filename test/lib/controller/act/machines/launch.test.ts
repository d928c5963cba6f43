import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { LeaseLostError } from '../../../../../lib/aws/store/store.ts';
import { judgeLaunchOutcome } from '../../../../../lib/cluster/launches/launches.ts';
import { wasImageRefused } from '../../../../../lib/cluster/launches/refused-image.ts';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import { performAction } from '../../../../../lib/controller/act/perform.ts';
import { NOW } from '../../../../support/cluster.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { withPut } from '../../../../support/store-calls.ts';
import { actor } from '../actor.ts';
import { addressed, batch, SLOT } from './launch-actions.ts';

function launched(...ids: string[]) {
  return { Instances: ids.map((InstanceId) => ({ InstanceId })) };
}

/** The outcome and the record after RunInstances fails. */
async function refusedWith(error: Error) {
  const it = await actor({
    ec2: () => {
      throw error;
    },
  });
  const outcome = await performAction(addressed, await it.context());
  assert.ok(!outcome.ok);
  const record = (await it.store.load()).records.launches.get(SLOT);
  assert.ok(record);
  return { outcome, record, ...it };
}

describe('the refusal of an AMI', () => {
  async function launchAfter(change: object, action: object = {}) {
    const acting = await actor({ ec2: () => launched('i-1') });
    const { record } = await refusedWith(awsError('InvalidAMIID.NotFound'));
    const { store, lease } = await acting.context();
    await store.put(lease, 'launches', { ...record, ...change });
    await performAction({ ...addressed, generation: 2, ...action }, await acting.context());
    const isRefused = async (imageId: string) => wasImageRefused((await store.load()).records, 'managers', imageId);
    return { acting, isRefused, imageId: record.request.imageId };
  }
  const remembering = { refusedImage: undefined, earlierRefusedImageId: 'ami-gone' };

  it('lasts through a search whose machine EC2 has ended, until a machine works', async () => {
    const fallback = { instanceType: 't4g.medium', search: { failures: 0, refusals: [] } };
    const ended = { ...remembering, state: 'launched', lastError: undefined };
    const { acting, isRefused } = await launchAfter(ended, { fallback });
    assert.equal(await isRefused('ami-gone'), true);
    await performAction({ kind: 'confirmLaunch', slot: SLOT, generation: 2, reason: 'a test' }, await acting.context());
    assert.equal(await isRefused('ami-gone'), false);
  });

  it('ends when the other AMI meets an error that lasts', async () => {
    const { isRefused } = await launchAfter({ ...remembering, lastError: 'OptInRequired: accept the terms' });
    assert.equal(await isRefused('ami-gone'), false);
  });

  it('ends when EC2 launches that AMI', async () => {
    const { isRefused, imageId } = await launchAfter({});
    assert.equal(await isRefused(imageId), false);
  });
});

describe('launch', () => {
  it('records the intent, acts, and records the effect', async () => {
    const states: (string | undefined)[] = [];
    const it = await actor({ ec2: () => launched('i-1') });
    const context = await it.context();
    const { store } = context;
    const watched = {
      ...context,
      store: withPut(store, 'launches', async (lease, record) => {
        states.push(`${record.state} after ${it.calls.length} calls`);
        await store.put(lease, 'launches', record);
      }),
    };
    assert.deepEqual(await performAction(addressed, watched), { ok: true, detail: 'launched i-1' });
    assert.deepEqual(states, ['intended after 0 calls', 'launched after 1 calls']);
    const record = (await store.load()).records.launches.get(SLOT);
    assert.deepEqual(record?.instanceIds, ['i-1']);
    assert.equal(record?.launchedAt, NOW);
    assert.equal(record?.failures, 2);
  });

  it('repeats the same request after a crash, even if the spec has changed', async () => {
    let answers = 0;
    const it = await actor({
      ec2: () => {
        answers += 1;
        if (answers === 1) throw Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
        return launched('i-1');
      },
    });
    const first = await performAction(addressed, await it.context());
    assert.deepEqual(first.ok ? '' : [first.code, first.retry], ['ECONNRESET', 'soon']);
    const context = await it.context();
    assert.equal(context.records.launches.get(SLOT)?.state, 'intended');
    const changed = structuredClone(context.committed);
    const next = {
      ...context,
      committed: { ...changed, images: { managers: { imageId: 'ami-2', rootDeviceName: 'x', pinnedAt: 0 } } },
    };
    assert.ok((await performAction({ ...addressed, replay: true }, next)).ok);
    assert.deepEqual(it.calls[1]?.input, it.calls[0]?.input);
  });

  it('keeps the generation while the interface is in use, without counting a failure', async () => {
    const { outcome, record } = await refusedWith(awsError('InvalidNetworkInterface.InUse'));
    assert.equal(outcome.retry, 'soon');
    assert.deepEqual([record.state, record.failures], ['intended', 2]);
  });

  it('uses the next generation if the client token is used up, without counting a failure', async () => {
    const { outcome, record } = await refusedWith(awsError('IdempotentInstanceTerminated'));
    assert.equal(outcome.retry, 'soon');
    assert.deepEqual([record.state, record.failures], ['failed', 2]);
  });

  it('counts a failure if an unlisted machine has ended before it was healthy, and otherwise none', async () => {
    for (const [confirmedAt, failures] of [
      [undefined, 3],
      [NOW, 0],
    ] as const) {
      const { record, store, context } = await refusedWith(awsError('IdempotentInstanceTerminated'));
      const { lease } = await context();
      await store.put(lease, 'launches', { ...record, state: 'launched', instanceIds: ['i-1'], confirmedAt });
      await performAction({ ...addressed, replay: true }, await context());
      const { records } = await store.load();
      const outcome = judgeLaunchOutcome({ records, instancesById: new Map(), now: NOW }, SLOT);
      assert.equal(outcome.kind === 'settled' && outcome.failures, failures);
    }
  });

  for (const [code, status] of [
    ['InsufficientInstanceCapacity', 500],
    ['VcpuLimitExceeded', 400],
    ['UnauthorizedOperation', 403],
    ['InvalidUnicorn', 400],
  ] as const) {
    it(`counts ${code} as a failure`, async () => {
      const { outcome, record } = await refusedWith(awsError(code, status));
      assert.equal(outcome.retry, 'backoff');
      assert.deepEqual([record.state, record.failures], ['failed', 3]);
      assert.match(record.lastError ?? '', new RegExp(code));
    });
  }

  for (const [code, status] of [
    ['InsufficientInstanceCapacity', 500],
    ['UnfulfillableCapacity', 500],
    ['PendingVerification', 400],
  ] as const) {
    it(`keeps trying after any number of ${code}`, async () => {
      const refuse = () => {
        throw awsError(code, status);
      };
      const it = await actor({ ec2: refuse });
      let failures = 0;
      for (let generation = 1; generation < 20; generation += 1) {
        await performAction({ ...addressed, generation, failures }, await it.context());
        failures = (await it.store.load()).records.launches.get(SLOT)?.failures ?? assert.fail();
        await it.clock.advance(1000);
      }
      assert.equal(failures, LIMITS.passingFailures);
    });
  }

  it('notes that the image may be gone', async () => {
    for (const code of ['InvalidAMIID.NotFound', 'InvalidAMIID.Unavailable', 'AuthFailure'])
      assert.equal((await refusedWith(awsError(code))).record.refusedImage, true, code);
    assert.equal((await refusedWith(awsError('VcpuLimitExceeded'))).record.refusedImage, undefined);
  });

  it('remembers a refused image until EC2 has launched a machine with another one', async () => {
    let isSoldOut = true;
    const it = await actor({
      ec2: () => {
        if (isSoldOut) throw awsError('InsufficientInstanceCapacity', 500);
        return launched('i-1');
      },
    });
    const { record } = await refusedWith(awsError('InvalidAMIID.NotFound'));
    const { store, lease } = await it.context();
    await store.put(lease, 'launches', { ...record, request: { ...record.request, imageId: 'ami-gone' } });
    const isRememberedAfter = async (generation: number) => {
      await it.clock.advance(1000);
      await performAction({ ...addressed, generation }, await it.context());
      return wasImageRefused((await it.store.load()).records, 'managers', 'ami-gone');
    };
    assert.deepEqual([await isRememberedAfter(2), await isRememberedAfter(3)], [true, true]);
    isSoldOut = false;
    assert.deepEqual([await isRememberedAfter(4), await isRememberedAfter(5)], [true, false]);
  });

  it('says what to do about an exceeded quota', async () => {
    const { outcome } = await refusedWith(awsError('VcpuLimitExceeded'));
    assert.match(outcome.message, /raise the vCPU quota/);
  });

  for (const [code, status] of [
    ['RequestLimitExceeded', 503],
    ['InternalError', 500],
  ] as const) {
    it(`keeps the record intended after ${code}`, async () => {
      const { record } = await refusedWith(awsError(code, status));
      assert.deepEqual([record.state, record.failures], ['intended', 2]);
    });
  }

  it('remembers recent launches in the same zone until EC2 lists them reliably', async () => {
    const ids = ['i-1', 'i-2', 'i-3', 'i-4'];
    const it = await actor({ ec2: () => launched(...ids.splice(0, 1)) });
    const earlier = async (generation: number) => {
      await performAction({ ...batch, generation }, await it.context());
      return (await it.store.load()).records.launches.get(batch.slot)?.earlier;
    };
    assert.deepEqual(await earlier(1), []);
    assert.deepEqual(await earlier(2), [{ instanceIds: ['i-1'], launchedAt: NOW }]);
    assert.deepEqual(
      (await earlier(3))?.map(({ instanceIds }) => instanceIds),
      [['i-1'], ['i-2']],
    );
    await it.clock.advance(LIMITS.unlisted);
    assert.deepEqual(await earlier(4), []);
  });

  it('records the request but does not send it if the function was frozen meanwhile', async () => {
    const it = await actor({ isCurrent: () => false, ec2: () => launched('i-1') });
    const outcome = await performAction(addressed, await it.context());
    assert.equal(!outcome.ok && outcome.code, 'Outdated');
    assert.deepEqual(it.calls, []);
    assert.equal((await it.store.load()).records.launches.get(SLOT)?.state, 'intended');
  });

  it('throws and launches nothing if the lease is lost', async () => {
    const it = await actor({ ec2: () => launched('i-1') });
    const context = await it.context();
    const late = { ...context, lease: { owner: 'me', fence: it.lease.fence - 1 } };
    await assert.rejects(performAction(addressed, late), LeaseLostError);
    assert.deepEqual(it.calls, []);
  });

  it('refuses a new launch with a recorded generation, and a replay of an unknown one', async () => {
    const it = await actor({ ec2: () => launched('i-1') });
    await performAction(addressed, await it.context());
    const again = await performAction(addressed, await it.context());
    assert.equal(!again.ok && again.code, 'StaleGeneration');
    const other = await performAction({ ...addressed, generation: 5, replay: true }, await it.context());
    assert.equal(!other.ok && other.code, 'NoRecord');
    assert.equal(it.calls.length, 1);
  });

  it('names the group whose boot script is too long for EC2', async () => {
    const it = await actor();
    const context = await it.context();
    const { managers } = context.committed.spec.groups;
    assert.ok(managers);
    // Text that can't be compressed much.
    const long = randomBytes(15_000).toString('base64');
    const groups = { ...context.committed.spec.groups, managers: { ...managers, initCommands: [long] } };
    const tooLong = { ...context, committed: { ...context.committed, spec: { ...context.committed.spec, groups } } };
    const outcome = await performAction(addressed, tooLong);
    assert.ok(!outcome.ok);
    assert.equal(outcome.code, 'InvalidBootScript');
    assert.match(outcome.message, /group "managers".*16384/);
    assert.equal((await it.store.load()).records.launches.size, 0);
  });

  describe('that is no longer needed', () => {
    const abandon = { kind: 'abandonLaunch', slot: SLOT, generation: 1, reason: '' } as const;

    it('is closed without another request, and does not count as a failure', async () => {
      const { store, calls, context } = await refusedWith(awsError('RequestLimitExceeded', 503));
      const sent = calls.length;
      assert.ok((await performAction(abandon, await context())).ok);
      const record = (await store.load()).records.launches.get(SLOT);
      assert.deepEqual([record?.state, record?.generation, record?.failures], ['failed', 1, addressed.failures]);
      assert.equal(calls.length, sent);
    });

    it('stays on record if its machines are known', async () => {
      const it = await actor({ ec2: () => launched('i-1') });
      await performAction(addressed, await it.context());
      const outcome = await performAction(abandon, await it.context());
      assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['NotIntended', 'soon']);
      assert.equal((await it.store.load()).records.launches.get(SLOT)?.state, 'launched');
    });

    it('is not confused with a later generation', async () => {
      const it = await refusedWith(awsError('RequestLimitExceeded', 503));
      const outcome = await performAction({ ...abandon, generation: 2 }, await it.context());
      assert.equal(outcome.ok ? '' : outcome.code, 'NoRecord');
    });
  });

  it('is confirmed by confirmLaunch', async () => {
    const it = await actor({ ec2: () => launched('i-1') });
    await performAction(addressed, await it.context());
    assert.ok(
      (await performAction({ kind: 'confirmLaunch', slot: SLOT, generation: 1, reason: '' }, await it.context())).ok,
    );
    assert.equal((await it.store.load()).records.launches.get(SLOT)?.confirmedAt, NOW);
  });
});
