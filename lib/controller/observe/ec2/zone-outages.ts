import type { EC2Client } from '@aws-sdk/client-ec2';
import { ObservationError } from '../../../aws/calls/observation-error.ts';
import { describeInstances } from '../../../aws/ec2/describe-instances.ts';
import { errorCode, isThrottle, isTransient } from '../../../aws/errors.ts';
import type { EbsVolumeSeen, InterfaceSeen, ZoneOutage } from '../../../cluster/seen/observation.ts';
import { classifyInstances, type InstancesRead } from './instances.ts';

/**
 * The zone of a network interface or an EBS volume, and the instance that it is attached to. This reveals an instance's
 * ID and proves that the instance exists, even while EC2 can't list the instances.
 */
type Attachment = Pick<InterfaceSeen | EbsVolumeSeen, 'zone' | 'attachedTo'>;

/**
 * Reads the cluster's instances zone by zone, by their IDs. This is the fallback after a request for all instances has
 * failed, as it does during an outage of a zone. The IDs come from the cluster's network interfaces and EBS volumes,
 * which reveal every instance, because each has a root volume.
 * @throws `failure`, the error of the request for all instances, if no outage of a zone explains it, or if none of
 * several zones can be read
 */
export async function readAroundOutages(
  ec2: EC2Client,
  cluster: string,
  { failure, held }: { readonly failure: unknown; readonly held: readonly Attachment[] },
): Promise<InstancesRead & { readonly outages: readonly ZoneOutage[] }> {
  const cause = failure instanceof ObservationError ? failure.cause : undefined;
  if (!isTransient(cause) || isThrottle(cause) || held.length === 0) throw failure;
  const zones = Map.groupBy(
    held.filter(({ attachedTo }) => attachedTo !== undefined),
    ({ zone }) => zone,
  );
  const outages: ZoneOutage[] = [];
  const described = await Promise.all(
    [...zones].map(async ([zone, attachments]) => {
      const instanceIds = [...new Set(attachments.flatMap(({ attachedTo }) => attachedTo ?? []))];
      try {
        return await describeInstances(ec2, instanceIds);
      } catch (error) {
        if (!isTransient(error) || isThrottle(error)) throw failure;
        outages.push({ zone, reason: errorCode(error), instanceIds });
        return [];
      }
    }),
  );
  // If the cluster has machines in several zones and none can be read, the cause is hardly the outage of a zone, so the
  // original error is thrown. If all machines are in a single zone, its failure does count as an outage.
  if (zones.size > 1 && outages.length === zones.size) throw failure;
  return { ...classifyInstances(described.flat(), cluster), outages };
}
