import { DeploymentError } from '../../../aws/deployment-error.ts';

export interface ZoneFacts {
  /** The CIDR blocks of the subnets. Each needs a zone of its own. */
  readonly blocks: readonly string[];
  /** The availability zones that the user chose, one for each subnet, or `undefined` to choose automatically. */
  readonly wanted: readonly string[] | undefined;
  /**
   * The availability zone that each subnet has already, in the order of `blocks`. It is `undefined` for a new subnet.
   */
  readonly used: readonly (string | undefined)[];
  /** The availability zones that the account can use, in the order in which new subnets should get them. */
  readonly available: readonly string[];
}

/**
 * Chooses a zone for each subnet. A subnet keeps its zone for good, because CloudFormation would replace it and
 * everything in it.
 * @throws DeploymentError `UnusableZones`
 */
export function chooseZones({ blocks, wanted, used, available }: ZoneFacts): readonly string[] {
  const kept = blocks.map((_, index) => used[index]);
  if (wanted !== undefined) {
    refuseMove(kept, wanted);
    refuseUnknown(kept, wanted, available);
    return wanted;
  }
  const free = available.filter((zone) => !kept.includes(zone));
  const zones = kept.flatMap((zone) => zone ?? free.shift() ?? []);
  if (zones.length === blocks.length) return zones;
  throw new DeploymentError('UnusableZones', describeTooFewZones(blocks, zones));
}

function refuseMove(kept: readonly (string | undefined)[], requested: readonly string[]): void {
  if (kept.every((zone, index) => zone === undefined || zone === requested[index])) return;
  const currentZones = kept.filter((zone) => zone !== undefined).join(',');
  throw new DeploymentError(
    'UnusableZones',
    `the cluster is in the zones ${currentZones} and can't move to ${requested.join(',')}. Nothing was changed. ` +
      'Remove the zones from the command (-c zones) or the construct (availabilityZones): the cluster keeps its own.',
  );
}

function refuseUnknown(
  kept: readonly (string | undefined)[],
  requested: readonly string[],
  available: readonly string[],
): void {
  const unknown = requested.filter((zone) => !available.includes(zone) && !kept.includes(zone));
  if (unknown.length === 0) return;
  throw new DeploymentError(
    'UnusableZones',
    `this account can't use the zones ${unknown.join(', ')} here. Choose from ${available.join(', ')}.`,
  );
}

function describeTooFewZones(blocks: readonly string[], zones: readonly string[]): string {
  const fitting = blocks.slice(0, zones.length).join(' and ');
  return (
    `the spec declares ${blocks.length} zones, but this account can use only ${zones.length} here: ` +
    `${zones.join(', ')}. Set network.zones to ${zones.length} in the spec, and declare the managers' addresses in ` +
    `${fitting}. The quorum is then lost if the zone with most managers fails: only a Region with three zones avoids that.`
  );
}
