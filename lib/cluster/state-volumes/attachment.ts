import { compareText } from '../../base/text/text-order.ts';
import type { PlanInput } from '../input.ts';
import { isVolumePresent } from '../seen/is-there.ts';
import type { EbsVolumeSeen, InterfaceSeen } from '../seen/observation.ts';

/**
 * The network interface and the EBS volume that pass from one machine with a fixed IP address (logical ID) to the next.
 */
export interface Attachment {
  readonly networkInterface: InterfaceSeen;
  readonly volume: EbsVolumeSeen | undefined;
  /** True if this IP address has an old EBS volume whose Swarm state must never be used again. */
  readonly stale: boolean;
}

/** Finds the network interface and EBS volume for a machine's fixed IP address, or returns why they are unusable. */
export function findAttachment(
  { observation }: Pick<PlanInput, 'observation'>,
  logicalId: string,
): Attachment | string {
  const interfaces = observation.interfaces.filter((resource) => resource.logicalId === logicalId);
  const volumes = observation.volumes.filter(
    (resource) => resource.logicalId === logicalId && isVolumePresent(resource),
  );
  const unmarked = volumes.filter(({ mark }) => mark === undefined);
  // The EBS volume of an IP address is tagged `retired` when the address is removed from `swarm.yaml`. If the address
  // returns and has no newer volume, it gets its newest retired volume back. The choice among several loses nothing,
  // because they all hold only the state of removed nodes.
  const usable = unmarked.length > 0 ? unmarked : keepNewestVolumes(volumes.filter(({ mark }) => mark === 'retired'));
  const [networkInterface] = interfaces;
  const [volume, ...otherVolumes] = usable;
  if (networkInterface === undefined) {
    return 'EC2 lists no interface with its tags. Restore the tags; if it was deleted, run `npx cdk deploy --revert-drift`';
  }
  if (otherVolumes.length > 0)
    return `several volumes have this logical ID: ${listIds(usable)}; remove the tag from the wrong ones`;
  if (volume?.state === 'error') return `EC2 reports volume ${volume.id} in state "error"`;
  if (volume !== undefined && volume.zone !== networkInterface.zone) {
    return `volume ${volume.id} is in ${volume.zone}, but interface ${networkInterface.id} is in ${networkInterface.zone}`;
  }
  return { networkInterface, volume, stale: volumes.some(({ mark }) => mark === 'stale') };
}

/** Returns the EBS volume that was created last, or several volumes if EC2 gives them the same time. */
export function keepNewestVolumes(volumes: readonly EbsVolumeSeen[]): readonly EbsVolumeSeen[] {
  const latest = Math.max(...volumes.map(({ createdAt = 0 }) => createdAt));
  return volumes.filter(({ createdAt = 0 }) => createdAt === latest);
}

function listIds(things: readonly { readonly id: string }[]): string {
  return things
    .map((thing) => thing.id)
    .sort(compareText)
    .join(', ');
}
