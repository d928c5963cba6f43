import { resourceId } from '../ids.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { Params } from '../wire/query.ts';
import type { XmlElement } from '../wire/xml.ts';
import { DONE, type Ec2Actions, existing, LISTING, timestamp } from './action.ts';
import { checkZoneIsUp } from './capacity.ts';
import { describe, type Listing } from './listing.ts';
import type { Snapshot, Volume } from './model.ts';
import { tagSet, tagsAtCreation } from './tags.ts';
import { findVolume } from './volume-attachment.ts';
import { type Ec2World, pause } from './world.ts';

/**
 * A volume has at most five pending snapshots, which must begin 15 s apart. Source:
 * https://repost.aws/knowledge-center/ebs-snapshot-stuck, and EC2 API Reference, "Error codes".
 */
const PENDING = { most: 5, apart: 15_000 } as const;

/** Each call makes another snapshot, because the action has no client token. */
function create(params: Params, world: Ec2World): XmlElement {
  const volume = findVolume(world, params.required('VolumeId'));
  if (params.text('ClientToken') !== undefined) {
    throw new ServiceError('UnknownParameter', 'The parameter ClientToken is not recognized');
  }
  checkZoneIsUp(world, volume.zone);
  checkRate(world, volume);
  if (volume.state !== 'available' && volume.state !== 'in-use') {
    throw new ServiceError(
      'IncorrectState',
      `Volume ${volume.id} is '${volume.state}'; a snapshot needs 'available' or 'in-use'.`,
    );
  }
  const snapshot = world.snapshots.add({
    id: resourceId(world.context.random, 'snap'),
    tags: tagsAtCreation(params, 'snapshot'),
    volumeId: volume.id,
    size: volume.size,
    encrypted: volume.encrypted,
    kmsKeyId: volume.kmsKeyId,
    description: params.text('Description') ?? '',
    startedAt: world.context.clock.now(),
    bytes: undefined,
    state: 'pending',
  });
  // Root disks are a part of their machine, so their snapshots stay empty.
  fill(world, snapshot, async () =>
    volume.backing === 'fleet' ? await world.fleet.createSnapshot(snapshot.id, volume.id) : 0,
  );
  return renderSnapshot(world, snapshot);
}

export function pendingSnapshots(world: Ec2World, volume: Volume): readonly Snapshot[] {
  return world.snapshots.filter(({ volumeId, state }) => volumeId === volume.id && state === 'pending');
}

/** A region whose snapshots take no time has no such limits. @throws ServiceError */
function checkRate(world: Ec2World, volume: Volume): void {
  if (world.settings.snapshotMilliseconds === 0) return;
  const pending = pendingSnapshots(world, volume);
  if (pending.some(({ startedAt }) => world.context.clock.now() - startedAt < PENDING.apart)) {
    const message = `The last snapshot of ${volume.id} began less than ${PENDING.apart / 1000} seconds ago.`;
    throw new ServiceError('SnapshotCreationPerVolumeRateExceeded', message);
  }
  if (pending.length >= PENDING.most) {
    throw new ServiceError('ConcurrentSnapshotLimitExceeded', `${volume.id} has ${PENDING.most} pending snapshots.`);
  }
}

/** Gives a snapshot its data in the background. @param write returns the bytes of a full copy */
export function fill(world: Ec2World, snapshot: Snapshot, write: () => Promise<number>): void {
  const copying = complete(world, snapshot, write()).finally(() => world.snapshotsBeingMade.delete(snapshot.id));
  world.snapshotsBeingMade.set(snapshot.id, copying);
  world.background.run(`copy ${snapshot.volumeId} to ${snapshot.id}`, copying);
}

async function complete(world: Ec2World, snapshot: Snapshot, writing: Promise<number>): Promise<void> {
  try {
    const bytes = await writing;
    await pause(world, world.settings.snapshotMilliseconds);
    snapshot.bytes = bytes;
    snapshot.state = 'completed';
  } catch (error) {
    snapshot.state = 'error';
    throw error;
  }
}

function remove(params: Params, world: Ec2World): XmlElement {
  const id = params.required('SnapshotId');
  const state = lockStateOf(world, findSnapshot(world, id));
  if (state === 'compliance' || state === 'governance') {
    throw new ServiceError('SnapshotLocked', `${id} is locked in ${state} mode, and can't be deleted.`);
  }
  world.snapshots.delete(id);
  world.background.run(`delete ${id}`, world.fleet.deleteSnapshot(id));
  return DONE;
}

export function lockStateOf({ context }: Ec2World, { lock }: Snapshot) {
  return lock !== undefined && lock.until <= context.clock.now() ? 'expired' : lock?.mode;
}

export function findSnapshot(world: Ec2World, id: string): Snapshot {
  return existing(world.snapshots.get(id), 'InvalidSnapshot.NotFound', 'snapshot', id);
}

function renderSnapshot(world: Ec2World, snapshot: Snapshot): XmlElement {
  return {
    snapshotId: snapshot.id,
    volumeId: snapshot.volumeId,
    volumeSize: snapshot.size,
    status: snapshot.state,
    progress: snapshot.state === 'completed' ? '100%' : '0%',
    startTime: timestamp(snapshot.startedAt),
    ownerId: world.context.account,
    description: snapshot.description,
    encrypted: snapshot.encrypted,
    kmsKeyId: snapshot.kmsKeyId,
    fullSnapshotSizeInBytes: snapshot.bytes,
    storageTier: 'standard',
    tagSet: tagSet(snapshot.tags),
  };
}

function listing(world: Ec2World): Listing<Snapshot> {
  return {
    idParameter: 'SnapshotId',
    set: 'snapshotSet',
    kind: 'snapshot',
    notFound: 'InvalidSnapshot.NotFound',
    items: world.snapshots,
    fields: {
      'snapshot-id': (snapshot) => snapshot.id,
      'volume-id': (snapshot) => snapshot.volumeId,
      'volume-size': (snapshot) => String(snapshot.size),
      status: (snapshot) => snapshot.state,
      'start-time': (snapshot) => timestamp(snapshot.startedAt),
      'owner-id': () => world.context.account,
      description: (snapshot) => snapshot.description,
    },
    render: (snapshot) => renderSnapshot(world, snapshot),
  };
}

/** The lab has only its own account's snapshots. */
function describeSnapshots(params: Params, world: Ec2World): XmlElement {
  const owners = params.texts('Owner');
  const ours = owners.length === 0 || owners.includes('self') || owners.includes(world.context.account);
  return describe(params, { ...listing(world), shown: () => ours });
}

export const snapshotActions: Ec2Actions = {
  CreateSnapshot: { takes: ['VolumeId', 'Description', 'TagSpecification'], run: create },
  DescribeSnapshots: { takes: ['SnapshotId', 'Owner', ...LISTING], run: describeSnapshots },
  DeleteSnapshot: { takes: ['SnapshotId'], run: remove },
};
