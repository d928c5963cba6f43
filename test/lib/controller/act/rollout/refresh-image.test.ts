import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceInputTypes } from '@aws-sdk/client-ec2';
import { performAction } from '../../../../../lib/controller/act/perform.ts';
import type { Action, ActionOf } from '../../../../../lib/controller/plan/action.ts';
import { configHash } from '../../../../../lib/spec/groups/config-hash.ts';
import type { CommittedSpec } from '../../../../../lib/spec/spec.ts';
import { committed, NOW } from '../../../../support/cluster.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { actor } from '../actor.ts';

const DAY = 24 * 3_600_000;
const [OLD, NEW, BROKEN] = ['ami-0000000a', 'ami-0000000b', 'ami-0000000c'];

const NOT_FOUND = awsError('InvalidAMIID.NotFound');
const REFRESH: ActionOf<'refreshImage'> = {
  kind: 'refreshImage',
  group: 'workers',
  onlyIfGone: false,
  reason: 'it is 30 days old',
};

/** Both groups get their images from parameters. */
function declared(): CommittedSpec {
  const whole = committed();
  const groups = Object.entries(whole.spec.groups).map(([name, group]) => {
    const ami = { source: { kind: 'parameter', name: `/ami/${name}` }, docker: 'preinstalled' } as const;
    return [name, { ...group, ami, volume: { sizeGiB: 30, type: 'gp3' }, update: { ...group.update, refresh: '30d' } }];
  });
  const image = { imageId: OLD, rootDeviceName: '/dev/xvda', pinnedAt: NOW - 40 * DAY };
  return {
    ...whole,
    spec: { ...whole.spec, groups: Object.fromEntries(groups) },
    images: { managers: image, workers: image },
  };
}

/** @param newest the value of the workers' parameter @param images those that EC2 lists @param refusal for others */
async function stage(newest: string, images: readonly string[] = [OLD, NEW, BROKEN], refusal = NOT_FOUND) {
  const it = await actor({
    parameters: { '/ami/workers': newest },
    ec2: (_, input) => ({ Images: imageIds(input).map((id) => describeImage(id, images, refusal)) }),
  });
  const { version: _, ...first } = declared();
  const base = await it.store.commit(0, first);
  const act = async (action: Action = REFRESH) => performAction(action, { ...(await it.context()), committed: base });
  const check = async () => (await it.store.load()).records.imageChecks?.get('workers');
  return { ...it, act, base, check };
}

function imageIds(input: ServiceInputTypes): readonly string[] {
  return 'ImageIds' in input ? (input.ImageIds ?? []) : [];
}

function describeImage(id: string, images: readonly string[], refusal: Error) {
  if (!images.includes(id)) throw refusal;
  return { ImageId: id, State: 'available' as const, Architecture: 'arm64' as const, RootDeviceName: '/dev/sda1' };
}

describe('refreshing an image', () => {
  it('commits the image that the parameter names now, for this group only', async () => {
    const { act, store, base, check } = await stage(NEW);
    const outcome = await act();
    assert.ok(outcome.ok);
    assert.match(outcome.detail, /^version 2 .*workers.*ami-0000000a.*ami-0000000b/);
    const { committed: newest } = await store.load();
    assert.deepEqual([newest?.version, newest?.committedBy, newest?.spec], [2, 'controller', base.spec]);
    const image = { imageId: NEW, rootDeviceName: '/dev/sda1', pinnedAt: NOW };
    assert.deepEqual(newest?.images, { managers: base.images['managers'], workers: image });
    const group = base.spec.groups['workers'];
    assert.ok(group !== undefined);
    const refreshedTo = configHash(group, image, 'workers');
    assert.deepEqual(await check(), { group: 'workers', at: NOW, refreshedTo });
    const [event] = await store.events(1);
    assert.deepEqual([event?.kind, event?.name, event?.subject], ['spec', 'refreshImage', 'workers']);
  });

  it('only notes the time if the image is still the newest', async () => {
    const { act, store, check } = await stage(OLD);
    assert.ok((await act()).ok);
    assert.equal((await store.load()).committed?.version, 1);
    assert.deepEqual(await check(), { group: 'workers', at: NOW });
  });

  it('waits for another image after the newest one was rolled back', async () => {
    const { act, store, lease, base, check } = await stage(BROKEN);
    const group = base.spec.groups['workers'];
    assert.ok(group !== undefined);
    const refreshedTo = configHash(group, { imageId: BROKEN, rootDeviceName: '/dev/sda1' }, 'workers');
    await store.put(lease, 'imageChecks', { group: 'workers', at: 0, problem: undefined, refreshedTo });
    assert.ok((await act()).ok);
    assert.equal((await store.load()).committed?.version, 1);
    const note = await check();
    assert.match(note?.problem ?? '', /ami-0000000c, was rolled back/);
    assert.equal(note?.refreshedTo, refreshedTo, 'it still knows the next day');
  });

  it('keeps the image and notes why if the newest one cannot be used', async () => {
    const { act, store, check } = await stage('ami-0000000d');
    const outcome = await act();
    assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['UnusableImage', 'backoff']);
    assert.match((await check())?.problem ?? '', /ami-0000000d does not exist/);
    assert.equal((await store.load()).committed?.version, 1);
  });

  it('tries again soon after a throttled call, without a note', async () => {
    const { act, check } = await stage(NEW, [OLD], awsError('RequestLimitExceeded', 503));
    const outcome = await act();
    assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['RequestLimitExceeded', 'soon']);
    assert.equal(await check(), undefined);
  });

  it('fails if a person committed meanwhile, and tries again soon', async () => {
    const { act, store, base, check } = await stage(NEW);
    const { version, ...same } = base;
    await store.commit(version, same);
    const outcome = await act();
    assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['SpecConflict', 'soon']);
    assert.equal(await check(), undefined);
  });
});

describe('replacing an image that EC2 refused', () => {
  const IF_GONE: Action = { ...REFRESH, onlyIfGone: true };

  it('needs proof that the image is gone', async () => {
    const { act, store, check } = await stage(NEW);
    assert.ok((await act(IF_GONE)).ok);
    assert.equal((await store.load()).committed?.version, 1);
    assert.equal((await check())?.at, NOW);
  });

  it('commits the newest image, even one that was rolled back, because there is no other', async () => {
    const { act, store, lease, base, check } = await stage(NEW, [NEW]);
    const group = base.spec.groups['workers'];
    assert.ok(group !== undefined);
    const refreshedTo = configHash(group, { imageId: NEW, rootDeviceName: '/dev/sda1' }, 'workers');
    await store.put(lease, 'imageChecks', { group: 'workers', at: 0, problem: undefined, refreshedTo });
    assert.ok((await act(IF_GONE)).ok);
    assert.equal((await store.load()).committed?.images['workers']?.imageId, NEW);
    assert.equal((await check())?.refreshedTo, undefined, 'if it fails, there is nothing to return to');
  });
});
