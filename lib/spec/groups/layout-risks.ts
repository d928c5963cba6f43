/** Warnings about a valid `swarm.yaml` whose choice of availability zones or processors is a risk. */

import { type Cidr, formatAddress } from '../settings/cidr.ts';
import { subnetCidrs, usableAddresses, zoneOf } from '../settings/network.ts';
import type { ClusterSpec } from '../spec.ts';
import { declaredLogicalIds, hasSwarm, isFreeOfWorkloads, managerGroup, maxMachineCount } from './groups.ts';
import { architectureOf } from './instance-type.ts';

/** The host number of the managers' addresses in the manual, as in 10.42.0.10. Suggested addresses begin there. */
const USUAL_HOST = 10;

/**
 * Warns if the failure of one availability zone would cost the Swarm its quorum, and suggests better addresses for the
 * managers. Returns `undefined` if no zone's failure would, or if the cluster has only one manager.
 * @param before the currently deployed `swarm.yaml`, whose managers the suggestion tries to keep
 */
export function describeZoneRisk(spec: ClusterSpec, before = spec): string | undefined {
  const managers = listManagerAddresses(spec);
  // A single manager never survives the loss of its zone. That gets no warning, because a user who declares only one
  // manager has accepted the risk.
  if (managers.length <= 1) return undefined;
  const majority = Math.floor(managers.length / 2) + 1;
  const byZone = Map.groupBy(managers, (logicalId) => zoneOf(spec.network, logicalId));
  const fatal = [...byZone.values()].filter((inZone) => managers.length - inZone.length < majority);
  if (fatal.length === 0) return undefined;
  const lists = fatal.map((inZone) => inZone.join(', ')).join(', or that of ');
  const suggestedAddresses = suggestManagerAddresses(spec, before);
  const remedy =
    suggestedAddresses === undefined
      ? 'Spread at least three managers over three zones. In a Region with two zones, every cluster has this risk.'
      : `The subnet of an address is its zone. For three zones, write:\nlogicalIds: [${suggestedAddresses.join(', ')}]`;
  return (
    `Group "${managerGroup(spec).name}" loses its quorum (${majority} of ${managers.length} managers) ` +
    `if one availability zone fails: that of ${lists}. ${remedy}`
  );
}

function listManagerAddresses(spec: ClusterSpec): readonly string[] {
  const allocation = hasSwarm(spec) ? managerGroup(spec).group.allocation : undefined;
  return allocation?.kind === 'logicalIds' ? allocation.logicalIds : [];
}

/**
 * Suggests manager addresses that survive the loss of a zone, changing as few addresses as possible.
 * @returns `undefined` if the network lacks the zones or the addresses
 */
function suggestManagerAddresses(spec: ClusterSpec, before: ClusterSpec): readonly string[] | undefined {
  const managers = listManagerAddresses(spec);
  const isNew = (logicalId: string) => Number(!listManagerAddresses(before).includes(logicalId));
  const oldestFirst = managers.toSorted((a, b) => isNew(a) - isNew(b));
  const taken = new Set([spec, before].flatMap(declaredLogicalIds).map(({ logicalId }) => logicalId));
  const maxInZone = Math.floor(managers.length / 2);
  const zones = subnetCidrs(spec.network).map((subnet, index) => {
    const zoneManagers = oldestFirst.filter((logicalId) => zoneOf(spec.network, logicalId) === index);
    return [...zoneManagers, ...findFreeAddresses(subnet, taken, maxInZone)].slice(0, maxInZone);
  });
  const candidates = zones.flatMap((inZone) =>
    inZone.map((logicalId, place) => ({ logicalId, rank: managers.includes(logicalId) ? -1 : place })),
  );
  if (candidates.length < managers.length) return undefined;
  const best = candidates.toSorted((a, b) => a.rank - b.rank).slice(0, managers.length);
  return candidates.filter((candidate) => best.includes(candidate)).map(({ logicalId }) => logicalId);
}

function findFreeAddresses(subnet: Cidr, taken: ReadonlySet<string>, count: number): readonly string[] {
  const { last } = usableAddresses(subnet);
  const free: string[] = [];
  for (let address = subnet.base + USUAL_HOST; address <= last && free.length < count; address++) {
    if (!taken.has(formatAddress(address))) free.push(formatAddress(address));
  }
  return free;
}

/**
 * Warns about groups with a processor architecture on which no services have run so far, because the services' images
 * may not run there. Returns `undefined` if there are no such groups.
 * @param before the currently deployed `swarm.yaml`, for whose processors the images were built
 */
export function describeProcessorRisk(spec: ClusterSpec, before: ClusterSpec): string | undefined {
  const former = listGroupsWithServices(before);
  const [usual] = former;
  const others = listGroupsWithServices(spec).filter(
    (candidate) => !former.some(({ processor }) => processor === candidate.processor),
  );
  if (usual === undefined || others.length === 0) return undefined;
  const names = others.map(({ name, instanceType }) => `"${name}" (${instanceType})`).join(' and ');
  return (
    `The processor of ${names} is ${others[0]?.processor}, but your services run on ${usual.processor}. ` +
    "Their built images can't run there until `everswarm deploy` builds them for it. " +
    `To keep the processor, write:\ninstanceType: ${usual.instanceType}`
  );
}

function listGroupsWithServices(spec: ClusterSpec) {
  return Object.entries(spec.groups)
    .filter(([, { flavor }]) => flavor === 'swarm-manager' || flavor === 'swarm-worker')
    .filter(([, group]) => maxMachineCount(group) > 0 && !isFreeOfWorkloads(spec, group))
    .map(([name, { instanceType }]) => ({ name, instanceType, processor: architectureOf(instanceType) }));
}
