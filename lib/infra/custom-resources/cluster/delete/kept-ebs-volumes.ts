import type { EC2Client } from '@aws-sdk/client-ec2';
import { compareText } from '../../../../base/text/text-order.ts';
import { counted } from '../../../../base/text/words.ts';
import { isVolumePresent } from '../../../../cluster/seen/is-there.ts';
import type { EbsVolumeSeen } from '../../../../cluster/seen/observation.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import { formatDollars } from '../../../../spec/cost/dollars.ts';
import { PRICE_LIST, UNIT_PRICES } from '../../../../spec/cost/prices.ts';
import type { AdoptedStateVolumes } from '../../../../spec/groups/adoption.ts';

/** What stays of a cluster's volumes when its stack is deleted. */
export interface KeptVolumes {
  /**
   * The sorted IDs of the machines' EBS volumes that CloudFormation didn't create: those of `adoptVolumes`, and the
   * controller's replacements for lost volumes.
   */
  readonly volumes: readonly string[];
  /** The disks of the services' volumes with their price, in words; `undefined` if there are none. */
  readonly disks: string | undefined;
}

export const NOTHING_KEPT: KeptVolumes = { volumes: [], disks: undefined };

/**
 * The most characters for the list of kept disks, because a response to CloudFormation is limited to 4 KB, and one
 * volume's name can have 128 characters.
 */
const MAX_CHARACTERS = 1_000;

/** Lists the volumes and disks that stay after the stack is deleted. @throws ObservationError */
export async function listKeptEbsVolumes(
  ec2: EC2Client,
  cluster: string,
  adopted: AdoptedStateVolumes,
): Promise<KeptVolumes> {
  const adoptedIds = new Set(Object.values(adopted));
  const all = await readEbsVolumes(ec2, cluster);
  const volumes = all.filter(
    ({ id, disk, byController }) => disk === undefined && (byController || adoptedIds.has(id)),
  );
  return { volumes: volumes.map(({ id }) => id).sort(), disks: disksInWords(all.filter(isVolumePresent)) };
}

function disksInWords(volumes: readonly EbsVolumeSeen[]): string | undefined {
  const disks = volumes.flatMap(({ id, disk }) => (disk === undefined ? [] : [{ id, ...disk }]));
  if (disks.length === 0) return undefined;
  const formatPrice = (sizeGiB: number) => formatDollars(sizeGiB * UNIT_PRICES.gp3);
  const all = disks
    .map(({ id, volume, sizeGiB }) => `${volume} (${id}, ${sizeGiB} GiB, ${formatPrice(sizeGiB)})`)
    .sort(compareText);
  const named = all.filter((_, index) => all.slice(0, index + 1).join(', ').length <= MAX_CHARACTERS);
  const more = named.length === all.length ? '' : ` and ${all.length - named.length} more`;
  const price = `${formatPrice(disks.reduce((sum, { sizeGiB }) => sum + sizeGiB, 0))} a month in ${PRICE_LIST.region}`;
  return (
    `kept ${counted(disks.length, 'disk')} with the data of services, for ${price}: ${named.join(', ')}${more}. ` +
    '`everswarm cluster leftovers` lists all that stays.'
  );
}
