import { ServiceError } from '../protocol/service-error.ts';
import type { Ec2World } from './world.ts';

/**
 * Returns how many instances of a launch fit into a zone. Without a limit, all fit. If fewer than `least` fit, EC2
 * launches none. Source: EC2 API Reference, RunInstances, `MaxCount` and `MinCount`.
 *
 * @throws ServiceError `InsufficientInstanceCapacity`, or `Unavailable` during an outage of the zone
 */
export function roomFor(
  world: Ec2World,
  { zone, type }: { readonly zone: string; readonly type: string },
  { least, most }: { readonly least: number; readonly most: number },
): number {
  checkZoneIsUp(world, zone);
  const room = world.soldOut.has(type) ? 0 : world.room.get(zone);
  if (room === undefined || room >= most) return most;
  if (room >= least) return room;
  throw new ServiceError(
    'InsufficientInstanceCapacity',
    `We currently do not have sufficient ${type} capacity in the Availability Zone you requested (${zone}): at ` +
      `least ${least} instances were requested, ${room} can be launched.`,
    500,
  );
}

/**
 * During an outage of a zone, EC2 describes instances only if the request names their ids and all of them are in other
 * zones. Source: EC2 API Reference, DescribeInstances. It doesn't name the error.
 *
 * @throws ServiceError `Unavailable`
 */
export function checkOutages(world: Ec2World, instanceIds: readonly string[]): void {
  if (world.outages.size === 0) return;
  const zones = instanceIds.map((id) => world.instances.get(id)?.zone ?? '');
  if (zones.length === 0 || zones.some((zone) => world.outages.has(zone))) throw outage();
}

/**
 * During an outage of a zone, EC2 creates no subnet there, and changes no instance or volume. It still lists the volumes,
 * and makes volumes from their snapshots in other zones. This is an assumption: AWS doesn't document it.
 *
 * @throws ServiceError `Unavailable`
 */
export function checkZoneIsUp(world: Ec2World, zone: string): void {
  if (world.outages.has(zone)) throw outage();
}

function outage(): ServiceError {
  return new ServiceError('Unavailable', "The server is overloaded and can't handle the request.", 503);
}

/** @param instances positive after a launch, negative after a termination */
export function takeRoom(world: Ec2World, zone: string, instances: number): void {
  const room = world.room.get(zone);
  if (room !== undefined) world.room.set(zone, room - instances);
}
