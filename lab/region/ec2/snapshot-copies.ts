import { resourceId } from '../ids.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { Params } from '../wire/query.ts';
import type { XmlElement } from '../wire/xml.ts';
import type { Ec2Actions } from './action.ts';
import { defaultKey, keyArn } from './default-key.ts';
import { fill, findSnapshot } from './snapshots.ts';
import { tagSet, tagsAtCreation } from './tags.ts';
import type { Ec2World } from './world.ts';

/**
 * Runs in the Region that gets the copy. A copy has an arbitrary volume ID, and none of its source's tags. Source:
 * https://docs.aws.amazon.com/ebs/latest/userguide/ebs-copy-snapshot.html
 */
function copy(params: Params, world: Ec2World): XmlElement {
  const region = params.required('SourceRegion');
  const from = world.worldIn(region);
  if (from === undefined) throw new ServiceError('InvalidParameterValue', `The lab has no Region ${region}.`);
  const source = findSnapshot(from, params.required('SourceSnapshotId'));
  if (source.state !== 'completed') throw new ServiceError('IncorrectState', 'Source snapshot is not complete');
  const encrypted = source.encrypted || params.flag('Encrypted') === true;
  const snapshot = world.snapshots.add({
    id: resourceId(world.context.random, 'snap'),
    tags: tagsAtCreation(params, 'snapshot'),
    volumeId: 'vol-ffffffff',
    size: source.size,
    encrypted,
    kmsKeyId: encrypted ? keyArn(world, params.text('KmsKeyId') ?? defaultKey(world)) : undefined,
    description: params.text('Description') ?? '',
    startedAt: world.context.clock.now(),
    bytes: undefined,
    state: 'pending',
  });
  fill(world, snapshot, async () => {
    await world.fleet.importSnapshot(snapshot.id, from.fleet.exportSnapshot(source.id));
    return source.bytes ?? 0;
  });
  return { snapshotId: snapshot.id, tagSet: tagSet(snapshot.tags) };
}

export const snapshotCopyActions: Ec2Actions = {
  CopySnapshot: {
    takes: [
      'SourceRegion',
      'SourceSnapshotId',
      'DestinationRegion',
      'PresignedUrl',
      'Encrypted',
      'KmsKeyId',
      'Description',
      'TagSpecification',
    ],
    run: copy,
  },
};
