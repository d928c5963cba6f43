import { maxMachineCount } from '../groups/groups.ts';
import {
  type Cidr,
  clearHostBits,
  containsAddress,
  formatCidr,
  isCanonical,
  overlaps,
  parseAddress,
  parseCidr,
} from '../settings/cidr.ts';
import { checkIngressSpec } from '../settings/ingress.ts';
import { defaultOverlay, formatUsable, subnetCidrs, usableAddresses } from '../settings/network.ts';
import type { NetworkSpec } from '../spec.ts';
import type { DraftGroup, DraftSpec } from './draft.ts';
import type { SpecProblems } from './problems.ts';

/** Checks the rules that span several fields. Skips fields that could not be read, and reports every problem it finds. */
export function checkDraft(draft: DraftSpec, problems: SpecProblems): void {
  // Addresses are checked only against a valid network: otherwise one typo would cause a dozen problems.
  const network = draft.network !== undefined && checkNetwork(draft.network, problems) ? draft.network : undefined;
  checkIngressSpec(draft, problems);
  if (draft.groups === undefined) return;
  checkManagers(draft.groups, problems);
  checkWorkloads(draft.groups, problems);
  if (draft.roles !== undefined && draft.groups.every(({ flavor }) => flavor === 'vanilla')) {
    const remedy = 'a group with `flavor: swarm-manager`, or `swarm.roleOf()` in a CDK app for the machines themselves';
    problems.add(['roles'], undefined, 'is for services, but the cluster has no Swarm', remedy);
  }
  checkRanges(draft.groups, problems);
  checkLogicalIds(draft.groups, network, problems);
  checkCapacity(draft.groups, network, problems);
  for (const group of draft.groups) checkVolume(group, problems);
}

/**
 * The CIDR block of Docker's default bridge, 172.17.0.0/16, which the VPC and the overlay networks must not overlap.
 * AWS advises against this block too (VPC User Guide, "VPC CIDR blocks").
 */
const DOCKER_BRIDGE = { base: 0xac110000, prefix: 16 };
/** Blocks that machines can't use: "this network", loopback, link-local, multicast and reserved (RFC 6890, RFC 5771). */
const RESERVED_BLOCKS = [
  { base: 0x00000000, prefix: 8 },
  { base: 0x7f000000, prefix: 8 },
  { base: 0xa9fe0000, prefix: 16 },
  { base: 0xe0000000, prefix: 3 },
];

function checkNetwork(network: NetworkSpec, problems: SpecProblems): boolean {
  const before = problems.all.length;
  const path = ['network', 'cidr'];
  const vpc = parseCidr(network.cidr);
  if (vpc === undefined || vpc.prefix < 16 || vpc.prefix > 28) {
    problems.add(path, network.cidr, 'is not a valid IPv4 block for a VPC', 'a block of /16 to /28, e.g. 10.42.0.0/16');
    return false;
  }
  if (!isCanonical(vpc)) {
    problems.add(path, network.cidr, 'has bits set after its prefix', formatCidr(clearHostBits(vpc)));
  }
  for (const special of RESERVED_BLOCKS) {
    if (overlaps(vpc, special)) {
      const found = `overlaps the reserved block ${formatCidr(special)}`;
      problems.add(path, network.cidr, found, 'a private block, e.g. 10.42.0.0/16');
    }
  }
  if (overlaps(vpc, DOCKER_BRIDGE)) {
    const found = `overlaps ${formatCidr(DOCKER_BRIDGE)}, which Docker uses on every machine`;
    problems.add(path, network.cidr, found, 'another private block, e.g. 10.42.0.0/16');
  }
  checkOverlay(network.overlay, vpc, problems);
  const needed = network.zones * 2 ** (32 - network.subnetMask);
  if (needed > 2 ** (32 - vpc.prefix)) {
    const smallest = network.subnetMask - Math.ceil(Math.log2(network.zones));
    const found = `is too small for ${network.zones} subnets of /${network.subnetMask}`;
    problems.add(path, network.cidr, found, `a block of /${smallest} or larger, or a higher \`subnetMask\``);
  }
  return problems.all.length === before;
}

function checkOverlay(overlay: NetworkSpec['overlay'], vpc: Cidr, problems: SpecProblems): void {
  const path = ['network', 'overlay', 'cidr'];
  const block = parseCidr(overlay.cidr);
  if (block === undefined || !isCanonical(block) || block.prefix > overlay.subnetMask) {
    const remedy = 'a block that is at least as large as one network of `subnetMask`, e.g. 10.128.0.0/9';
    problems.add(path, overlay.cidr, 'is not a valid IPv4 block for overlay networks', remedy);
    return;
  }
  const taken = [vpc, DOCKER_BRIDGE, ...RESERVED_BLOCKS].find((other) => overlaps(block, other));
  if (taken === undefined) return;
  const found = `overlaps ${formatCidr(taken)}, which ${taken === vpc ? 'the VPC' : 'Docker or the system'} uses`;
  problems.add(path, overlay.cidr, found, `another private block, e.g. ${defaultOverlay(formatCidr(vpc)).cidr}`);
}

function checkManagers(groups: readonly DraftGroup[], problems: SpecProblems): void {
  const managers = groups.filter((group) => group.flavor === 'swarm-manager');
  const workers = groups.find((group) => group.flavor === 'swarm-worker');
  // Missing managers are reported only if every group's `flavor` is valid, because a group with an invalid `flavor` may
  // be meant as the managers.
  if (managers.length === 0 && workers !== undefined && groups.every((group) => group.flavor !== undefined)) {
    const remedy = 'a group with `flavor: swarm-manager`, or no group of workers';
    problems.add(['groups'], undefined, `has no managers for the workers in "${workers.name}"`, remedy);
  }
  if (groups.length === 0) problems.add(['groups'], undefined, 'is empty', 'at least one group');
  for (const group of managers.slice(1)) {
    const found = `is the flavor of group "${managers[0]?.name}" too`;
    problems.add([...group.path, 'flavor'], group.flavor, found, 'exactly one group with `flavor: swarm-manager`');
  }
  for (const { path, allocation } of managers) {
    if (allocation?.kind === 'size') {
      const found = 'is a size, but managers keep their addresses and volumes';
      problems.add([...path, 'allocation', 'size'], allocation.size, found, '`logicalIds: [addresses]`');
    }
    if (allocation?.kind === 'logicalIds' && ![1, 3, 5, 7].includes(allocation.logicalIds.length)) {
      const found = `lists ${allocation.logicalIds.length} managers`;
      problems.add(
        [...path, 'allocation', 'logicalIds'],
        undefined,
        found,
        '1, 3, 5 or 7 managers: an odd number tolerates the most failures',
      );
    }
  }
}

/**
 * Refuses a size with `min` and `max` for a group that isn't made of workers, because the controller adds machines only
 * for the tasks that the Swarm can't place.
 */
function checkRanges(groups: readonly DraftGroup[], problems: SpecProblems): void {
  for (const { path, flavor, allocation } of groups) {
    if (allocation?.kind !== 'size' || allocation.range === undefined) continue;
    if (flavor === 'swarm-worker' || flavor === undefined) continue;
    const found = 'is a range, but only services decide how many machines are needed';
    problems.add([...path, 'allocation', 'size'], undefined, found, '`size: number`, or `flavor: swarm-worker`');
  }
}

/**
 * Checks `workloads: false`, which keeps services off a group's machines. It is allowed only for managers, and only if
 * there are workers to run the services.
 */
function checkWorkloads(groups: readonly DraftGroup[], problems: SpecProblems): void {
  // A group whose `flavor` is invalid counts as workers here, so that one typo doesn't cause a second error.
  const hasWorkers = groups.some(({ flavor }) => flavor === 'swarm-worker' || flavor === undefined);
  for (const { path, flavor, workloads } of groups) {
    if (workloads !== false || flavor === undefined) continue;
    const at = [...path, 'workloads'];
    if (flavor !== 'swarm-manager') {
      problems.add(at, false, `is only for managers, and this group's flavor is ${flavor}`, 'true');
    } else if (!hasWorkers) {
      const found = 'leaves no machine for services, because the cluster has no group of workers';
      problems.add(at, false, found, 'true, or add a group with `flavor: swarm-worker`');
    }
  }
}

function checkLogicalIds(
  groups: readonly DraftGroup[],
  network: NetworkSpec | undefined,
  problems: SpecProblems,
): void {
  const owners = new Map<number, string>();
  for (const { name, path, allocation } of groups) {
    if (allocation?.kind !== 'logicalIds') continue;
    allocation.logicalIds.forEach((logicalId, index) => {
      // `readDraft` has replaced each invalid IP address in `logicalIds` with '', and has reported it already.
      if (logicalId === '') return;
      const at = [...path, 'allocation', 'logicalIds', index];
      const address = parseAddress(logicalId);
      if (address === undefined) {
        problems.add(at, logicalId, 'is not an IPv4 address', 'four numbers from 0 to 255 without leading zeros');
        return;
      }
      const owner = owners.get(address);
      if (owner !== undefined) problems.add(at, logicalId, `is in group "${owner}" already`, 'each address once');
      owners.set(address, name);
      if (network !== undefined) checkAddressInSubnet(at, logicalId, address, network, problems);
    });
  }
}

function checkAddressInSubnet(
  at: (string | number)[],
  logicalId: string,
  address: number,
  network: NetworkSpec,
  problems: SpecProblems,
): void {
  const subnets = subnetCidrs(network);
  const subnet = subnets.find((block) => containsAddress(block, address));
  if (subnet === undefined) {
    problems.add(at, logicalId, 'is outside every subnet', `an address in ${subnets.map(formatCidr).join(', ')}`);
    return;
  }
  const { first, last } = usableAddresses(subnet);
  if (address < first || address > last) {
    const found = `is reserved: AWS keeps the first four addresses and the last of ${formatCidr(subnet)}`;
    problems.add(at, logicalId, found, `an address from ${formatUsable(subnet)}`);
  }
}

function checkCapacity(groups: readonly DraftGroup[], network: NetworkSpec | undefined, problems: SpecProblems): void {
  if (network === undefined) return;
  const wanted = groups.reduce((sum, { allocation }) => {
    if (allocation === undefined) return sum;
    return sum + maxMachineCount({ allocation });
  }, 0);
  const room = subnetCidrs(network).reduce((sum, subnet) => sum + usableAddresses(subnet).count, 0);
  if (wanted > room) {
    const found = `has ${wanted} machines, but the subnets have only ${room} usable addresses`;
    problems.add(['groups'], undefined, found, 'fewer machines, or a smaller `network.subnetMask`');
  }
}

/**
 * Refuses an io1 or io2 volume below the minimum size.
 * Source: https://docs.aws.amazon.com/ebs/latest/userguide/ebs-volume-types.html
 */
function checkVolume({ path, volume }: DraftGroup, problems: SpecProblems): void {
  if (volume === undefined || volume.sizeGiB >= 4 || volume.type === 'gp3' || volume.type === 'gp2') return;
  problems.add([...path, 'volume', 'sizeGiB'], volume.sizeGiB, `is too small for ${volume.type}`, '4 to 16384 (GiB)');
}
