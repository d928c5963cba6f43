import { ServiceError } from '../protocol/service-error.ts';
import type { Params } from '../wire/query.ts';
import type { XmlElement } from '../wire/xml.ts';
import { type Ec2Actions, LISTING, timestamp } from './action.ts';
import { describe } from './listing.ts';
import type { Snapshot } from './model.ts';
import { findSnapshot, lockStateOf } from './snapshots.ts';
import type { Ec2World } from './world.ts';

/*
 * Sources: EC2 API Reference, `LockSnapshot` and `LockedSnapshotsInfo`. They name no error codes, so these are the lab's.
 * The lab knows no cooling-off period, no date in place of days, and no lock of a pending snapshot.
 */

const DAY = 86_400_000;

function lock(params: Params, world: Ec2World): XmlElement {
  const snapshot = findSnapshot(world, params.required('SnapshotId'));
  const mode = params.required('LockMode');
  if (mode !== 'compliance' && mode !== 'governance')
    throw params.invalid('LockMode', mode, 'compliance or governance');
  const days = params.whole('LockDuration') ?? 0;
  if (days < 1 || days > 36_500) throw params.invalid('LockDuration', String(days), '1 to 36500');
  if (snapshot.state !== 'completed') throw new ServiceError('IncorrectState', `${snapshot.id} is ${snapshot.state}.`);
  const since = world.context.clock.now();
  const until = since + days * DAY;
  const isWeaker = mode === 'governance' || until < (snapshot.lock?.until ?? 0);
  if (isWeaker) checkMayUnlock(world, snapshot);
  snapshot.lock = { mode, since, until };
  return render(world, snapshot);
}

function unlock(params: Params, world: Ec2World): XmlElement {
  const snapshot = findSnapshot(world, params.required('SnapshotId'));
  checkMayUnlock(world, snapshot);
  snapshot.lock = undefined;
  return { snapshotId: snapshot.id };
}

function checkMayUnlock(world: Ec2World, snapshot: Snapshot): void {
  if (lockStateOf(world, snapshot) !== 'compliance') return;
  throw new ServiceError(
    'SnapshotLocked',
    `${snapshot.id} is locked in compliance mode. Its lock can only get longer.`,
  );
}

function render(world: Ec2World, snapshot: Snapshot): XmlElement {
  const { since = 0, until = 0 } = snapshot.lock ?? {};
  return {
    ownerId: world.context.account,
    snapshotId: snapshot.id,
    lockState: lockStateOf(world, snapshot),
    lockDuration: Math.round((until - since) / DAY),
    lockCreatedOn: timestamp(since),
    lockDurationStartTime: timestamp(since),
    lockExpiresOn: timestamp(until),
  };
}

function describeLocks(params: Params, world: Ec2World): XmlElement {
  return describe(params, {
    idParameter: 'SnapshotId',
    set: 'snapshotSet',
    kind: 'snapshot',
    notFound: 'InvalidSnapshot.NotFound',
    items: world.snapshots,
    fields: { 'lock-state': (snapshot) => lockStateOf(world, snapshot) },
    shown: (snapshot) => snapshot.lock !== undefined,
    render: (snapshot) => render(world, snapshot),
  });
}

export const snapshotLockActions: Ec2Actions = {
  LockSnapshot: { takes: ['SnapshotId', 'LockMode', 'LockDuration'], run: lock },
  UnlockSnapshot: { takes: ['SnapshotId'], run: unlock },
  DescribeLockedSnapshots: { takes: ['SnapshotId', ...LISTING], run: describeLocks },
};
