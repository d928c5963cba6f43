import { AMI_NAMES, type AmiName, namedAmi } from '../groups/ami.ts';
import { machineCount } from '../groups/groups.ts';
import { provisionedIops } from '../groups/provisioned-iops.ts';
import type { GroupSpec, VolumeSpec } from '../spec.ts';
import { type CostItem, costItem } from './item.ts';
import { HOURS_A_MONTH, instancePrice, type OwnPrices, unitPrice } from './prices.ts';

/**
 * What the machines of a group cost: instances, volumes and public addresses. A machine with a fixed IP address
 * (logical ID) has two volumes: the volume that passes to its replacement, and the root volume of its AMI.
 * @throws UnknownPriceError
 */
export function listMachineCostItems(group: GroupSpec, ownPrices: OwnPrices): readonly CostItem[] {
  const count = machineCount(group);
  const { instanceType, volume, allocation } = group;
  const keepsVolume = allocation.kind === 'logicalIds';
  const root = keepsVolume ? rootVolumeOfImage(group) : volume;
  return [
    costItem(instanceType, count, HOURS_A_MONTH * instancePrice(instanceType, ownPrices)),
    ...(keepsVolume ? [createVolumeCostItem('volume', count, volume, ownPrices)] : []),
    ...(root === undefined ? [] : [createVolumeCostItem('root volume', count, root, ownPrices)]),
    costItem('public IPv4 address', count, HOURS_A_MONTH * unitPrice('ipv4', ownPrices)),
  ];
}

function createVolumeCostItem(what: string, count: number, volume: VolumeSpec, ownPrices: OwnPrices): CostItem {
  const { sizeGiB, type } = volume;
  const { Iops: iops = 0 } = provisionedIops(volume);
  const size = `${sizeGiB} GiB ${type}${iops === 0 ? '' : `, ${iops} IOPS`}`;
  return costItem(
    `${what}, ${size}`,
    count,
    sizeGiB * unitPrice(type, ownPrices) + iops * unitPrice('iops', ownPrices),
  );
}

/**
 * The size in GiB of each named AMI's root volume. Sources: github.com/aws/amazon-ecs-ami (`block_device_size_gb`), and
 * `DescribeImages` for the other AMIs.
 */
const ROOT_SIZES: Readonly<Record<AmiName, number>> = { 'ecs-optimized': 30, 'amazon-linux-2023': 8, 'debian-12': 8 };

/** The root volume of a group's AMI. @returns `undefined` for the user's own AMI, whose size only EC2 knows */
export function rootVolumeOfImage({ ami: { source } }: GroupSpec): VolumeSpec | undefined {
  if (source.kind === 'id') return undefined;
  const name = AMI_NAMES.find((amiName) =>
    (['arm64', 'x86_64'] as const).some((architecture) => {
      const named = namedAmi(amiName, architecture).source;
      return named.kind === 'parameter' && named.name === source.name;
    }),
  );
  return name === undefined ? undefined : { sizeGiB: ROOT_SIZES[name], type: 'gp3' };
}
