import { resourceId } from '../ids.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { Params } from '../wire/query.ts';
import type { XmlElement } from '../wire/xml.ts';
import { DONE, type Ec2Actions, LISTING, timestamp } from './action.ts';
import { checkZoneIsUp } from './capacity.ts';
import { defaultKey, keyArn } from './default-key.ts';
import { describe, type Listing } from './listing.ts';
import type { Snapshot, Tags, Volume } from './model.ts';
import { findSnapshot, pendingSnapshots } from './snapshots.ts';
import { tagSet, tagsAtCreation } from './tags.ts';
import { attachmentSet, clearAttachment, findVolume } from './volume-attachment.ts';
import { type Ec2World, pause } from './world.ts';
import { checkZone, zoneId } from './zones.ts';

export const VOLUME_TYPES = ['gp3', 'gp2', 'io1', 'io2', 'st1', 'sc1', 'standard'] as const;

/** Source: EC2 API Reference, CreateVolume. */
export const MOST_GIB = 16_384;

export interface VolumeOptions {
  readonly size: number;
  readonly type: string;
  readonly zone: string;
  readonly encrypted: boolean;
  /** The key's ARN. `undefined` when the volume is not encrypted. */
  readonly kmsKeyId: string | undefined;
  readonly iops: number | undefined;
  readonly throughput: number | undefined;
  readonly backing: Volume['backing'];
  /** @default the volume is blank */
  readonly snapshotId?: string | undefined;
  readonly tags: Tags;
}

/** Adds a volume. Volumes other than root volumes are created in the background, and are `creating` until then. */
export function addVolume(world: Ec2World, wish: VolumeOptions): Volume {
  const own = wish.backing === 'fleet';
  const volume = world.volumes.add({
    id: resourceId(world.context.random, 'vol'),
    ...wish,
    iops: wish.iops ?? (wish.type === 'gp3' ? 3000 : undefined),
    throughput: wish.throughput ?? (wish.type === 'gp3' ? 125 : undefined),
    snapshotId: wish.snapshotId,
    createdAt: world.context.clock.now(),
    state: own ? 'creating' : 'available',
    attachment: undefined,
    inMachine: false,
  });
  if (own) {
    const making = createOnFleet(world, volume).finally(() => world.volumesBeingCreated.delete(volume.id));
    world.volumesBeingCreated.set(volume.id, making);
    world.background.run(`create ${volume.id}`, making);
  }
  return volume;
}

async function createOnFleet(world: Ec2World, volume: Volume): Promise<void> {
  await pause(world, world.settings.createVolumeMilliseconds);
  try {
    await world.fleet.createVolume(volume.id, volume.size, {
      snapshotId: volume.snapshotId,
      encrypted: volume.encrypted,
    });
  } catch (error) {
    volume.state = 'error';
    throw error;
  }
  if (volume.state === 'creating') volume.state = 'available';
}

function create(params: Params, world: Ec2World): XmlElement {
  const snapshot = usableSnapshot(params, world);
  const size = params.whole('Size') ?? snapshot?.size;
  if (size === undefined) throw new ServiceError('MissingParameter', 'The request must contain the parameter size');
  if (snapshot !== undefined && size < snapshot.size) {
    throw new ServiceError('InvalidParameterValue', `The volume size is invalid for snapshot size: ${size}GB`);
  }
  if (size < 1 || size > MOST_GIB) throw params.invalid('Size', String(size), `1 to ${MOST_GIB} GiB`);
  const zone = checkZone(world, params.required('AvailabilityZone'));
  checkZoneIsUp(world, zone);
  const volume = addVolume(world, {
    size,
    type: params.oneOf('VolumeType', VOLUME_TYPES) ?? 'gp2',
    zone,
    ...encryption(params, world, snapshot),
    iops: params.whole('Iops'),
    throughput: params.whole('Throughput'),
    backing: 'fleet',
    snapshotId: snapshot?.id,
    tags: tagsAtCreation(params, 'volume'),
  });
  return renderVolume(world, volume);
}

/** Source: answers of EC2 in radkawar/stackd, `testdata/aws/ebs/volume_controls_contract.json`, `create_tokens`. */
function createAgain({ volumeId }: XmlElement, world: Ec2World): XmlElement {
  const volume = world.volumes.get(String(volumeId));
  if (volume !== undefined) return renderVolume(world, volume);
  throw new ServiceError('IdempotentParameterMismatch', 'The client token belongs to a resource that is deleted.');
}

/** @throws ServiceError if the snapshot is not complete */
function usableSnapshot(params: Params, world: Ec2World): Snapshot | undefined {
  const id = params.text('SnapshotId');
  if (id === undefined) return undefined;
  const snapshot = findSnapshot(world, id);
  if (snapshot.state === 'completed') return snapshot;
  throw new ServiceError('IncorrectState', `Snapshot is in invalid state - ${snapshot.state}`);
}

/**
 * An encrypted volume without its own key uses the key of its snapshot, or the account's default key. Source: EC2 API
 * Reference, CreateVolume, `Encrypted` and `KmsKeyId`.
 */
function encryption(
  params: Params,
  world: Ec2World,
  snapshot: Snapshot | undefined,
): Pick<VolumeOptions, 'encrypted' | 'kmsKeyId'> {
  const encrypted = snapshot?.encrypted === true || (params.flag('Encrypted') ?? false);
  const key = params.text('KmsKeyId');
  if (key !== undefined && !encrypted) {
    throw new ServiceError(
      'InvalidParameterDependency',
      `The parameter KmsKeyId (${key}) requires the parameter Encrypted to be true.`,
    );
  }
  return { encrypted, kmsKeyId: encrypted ? keyArn(world, key ?? snapshot?.kmsKeyId ?? defaultKey(world)) : undefined };
}

function remove(params: Params, world: Ec2World): XmlElement {
  const volume = findVolume(world, params.required('VolumeId'));
  checkZoneIsUp(world, volume.zone);
  if (volume.attachment !== undefined) {
    throw new ServiceError(
      'VolumeInUse',
      `Volume ${volume.id} is currently attached to ${volume.attachment.instanceId}`,
    );
  }
  if (volume.state === 'creating' || volume.state === 'deleting') {
    throw new ServiceError('IncorrectState', `Volume ${volume.id} is not 'available' but '${volume.state}'.`);
  }
  dropVolume(world, volume);
  return DONE;
}

export function dropVolume(world: Ec2World, volume: Volume): void {
  clearAttachment(world, volume);
  if (volume.backing === 'machine') {
    world.volumes.delete(volume.id);
    return;
  }
  volume.state = 'deleting';
  world.background.run(`delete ${volume.id}`, deleteFromFleet(world, volume));
}

/** The volume is `deleting` until its pending snapshots have its data. */
async function deleteFromFleet(world: Ec2World, volume: Volume): Promise<void> {
  for (const { id } of pendingSnapshots(world, volume)) await world.snapshotsBeingMade.get(id);
  await world.fleet.deleteVolume(volume.id);
  world.volumes.delete(volume.id);
}

function renderVolume(world: Ec2World, volume: Volume): XmlElement {
  return {
    volumeId: volume.id,
    ownerId: world.context.account,
    size: volume.size,
    snapshotId: volume.snapshotId ?? '',
    availabilityZone: volume.zone,
    availabilityZoneId: zoneId(world, volume.zone),
    status: volume.state,
    createTime: timestamp(volume.createdAt),
    volumeType: volume.type,
    iops: volume.iops,
    throughput: volume.throughput,
    encrypted: volume.encrypted,
    kmsKeyId: volume.kmsKeyId,
    multiAttachEnabled: false,
    attachmentSet: volume.attachment === undefined ? [] : [attachmentSet(volume, volume.attachment)],
    tagSet: tagSet(volume.tags),
  };
}

function listing(world: Ec2World): Listing<Volume> {
  return {
    idParameter: 'VolumeId',
    set: 'volumeSet',
    kind: 'volume',
    notFound: 'InvalidVolume.NotFound',
    items: world.volumes,
    fields: {
      'volume-id': (volume) => volume.id,
      status: (volume) => volume.state,
      'availability-zone': (volume) => volume.zone,
      size: (volume) => String(volume.size),
      'volume-type': (volume) => volume.type,
      'snapshot-id': (volume) => volume.snapshotId,
      encrypted: (volume) => String(volume.encrypted),
      'attachment.instance-id': (volume) => volume.attachment?.instanceId,
      'attachment.device': (volume) => volume.attachment?.device,
      'attachment.status': (volume) => volume.attachment?.status,
      'attachment.delete-on-termination': (volume) =>
        volume.attachment && String(volume.attachment.deleteOnTermination),
    },
    render: (volume) => renderVolume(world, volume),
  };
}

export const volumeActions: Ec2Actions = {
  CreateVolume: {
    takes: [
      'AvailabilityZone',
      'Size',
      'VolumeType',
      'Encrypted',
      'KmsKeyId',
      'Iops',
      'Throughput',
      'SnapshotId',
      'TagSpecification',
    ],
    run: create,
    repeat: createAgain,
  },
  DescribeVolumes: { takes: ['VolumeId', ...LISTING], run: (params, world) => describe(params, listing(world)) },
  DeleteVolume: { takes: ['VolumeId'], run: remove },
};
