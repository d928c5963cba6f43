import type { NetworkSpec, OverlaySpec } from '../spec.ts';
import {
  type Cidr,
  containsAddress,
  countAddresses,
  formatAddress,
  formatCidr,
  overlaps,
  parseAddress,
  parseCidr,
} from './cidr.ts';

type Subnets = Omit<NetworkSpec, 'overlay'>;

/** The CIDR block of each zone's subnet, in the order of the zones: the first blocks of that size in the VPC. */
export function subnetBlocks(network: Subnets): string[] {
  return subnetCidrs(network).map(formatCidr);
}

/**
 * Chooses the address range for the overlay networks if `swarm.yaml` declares none. The range must not overlap with the
 * VPC, so it is the half of 10.0.0.0/8, Docker's own default, that the VPC doesn't use. A VPC is at most a /16, so one
 * half is always free.
 */
export function defaultOverlay(vpc: string): OverlaySpec {
  const block = parseCidr(vpc);
  const isUpper = block !== undefined && overlaps(block, UPPER_HALF);
  return { cidr: isUpper ? '10.0.0.0/9' : formatCidr(UPPER_HALF), subnetMask: 24 };
}

/**
 * The prefix length of a new Swarm's overlay networks. The default /24 has too few IP addresses for 500 replicas, so it
 * becomes /22, unless the block is smaller than a /12 and would then have too few networks. The stored configuration
 * keeps 24, because a deployed cluster can't change its `overlay`.
 */
export function newSwarmMask({ cidr, subnetMask }: OverlaySpec): number {
  return subnetMask === 24 && (parseCidr(cidr)?.prefix ?? 32) <= 12 ? 22 : subnetMask;
}

const UPPER_HALF = { base: 0x0a800000, prefix: 9 };

/** Index of the zone whose subnet contains the address; `undefined` if none does. */
export function zoneOf(network: Subnets, address: string): number | undefined {
  const parsed = parseAddress(address);
  if (parsed === undefined) return undefined;
  const index = subnetCidrs(network).findIndex((subnet) => containsAddress(subnet, parsed));
  return index === -1 ? undefined : index;
}

export function subnetCidrs(network: Subnets): Cidr[] {
  const vpc = parseCidr(network.cidr);
  if (vpc === undefined) return [];
  const size = 2 ** (32 - network.subnetMask);
  return Array.from({ length: network.zones }, (_, index) => ({
    base: vpc.base + index * size,
    prefix: network.subnetMask,
  }));
}

/**
 * The addresses that instances can have. AWS reserves the first four and the last of each subnet.
 * Source: https://docs.aws.amazon.com/vpc/latest/userguide/subnet-sizing.html
 */
export function usableAddresses(subnet: Cidr): {
  readonly first: number;
  readonly last: number;
  readonly count: number;
} {
  const first = subnet.base + 4;
  const last = subnet.base + countAddresses(subnet) - 2;
  return { first, last, count: last - first + 1 };
}

export function formatUsable(subnet: Cidr): string {
  const { first, last } = usableAddresses(subnet);
  return `${formatAddress(first)} to ${formatAddress(last)}`;
}
