/**
 * Works out what stops when a working machine is drained, restarted or replaced, and what of that can't come back
 * (Safety 46). This file reports only losses that observations prove. `consent.ts` says which a person has accepted.
 * Why: docs/decisions/0062-one-check-before-each-disruption.md
 */

import { listSitePorts } from '../addresses/sites.ts';
import type { Cluster } from '../cluster.ts';
import { volumesAt } from '../disks/homes-in-use.ts';
import { findLocalDataOn, surveyLocalData } from '../disks/local-data.ts';
import { isBeingRemoved } from '../groups/in-service.ts';
import { LIMITS } from '../limits.ts';
import type { NodeRoomSeen, WorkloadSeen, WorkloadsSeen } from '../seen/impact-seen.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { hasHangingEngine, hasProvenFault } from '../starts/faults.ts';
import { isUnknownToLeader, takesTasks } from '../swarm/swarm-view.ts';
import { isDonor } from '../trials/trial.ts';
import { findRivalForRoom, findUnplaceable, meetsConstraints } from './places.ts';
import { type DataPlace, findUnlistedData } from './task-data.ts';
import { findWorkerOfNode, needsRepair, replaceWorkerClaims } from './worker-claims.ts';

/** A planned drain, restart, replacement or removal of a machine, each of which stops the machine's tasks. */
export interface Disruption {
  readonly instance: InstanceSeen;
  /**
   * What happens to the machine:
   * - `drain`: the machine stays, without tasks.
   * - `restart`: Docker restarts, or the machine reboots.
   * - `replace`: the machine is terminated, and a new machine follows.
   * - `remove`: the machine is terminated, and no new machine follows.
   */
  readonly kind: 'drain' | 'restart' | 'replace' | 'remove';
  /** The instance ids of other machines that the same plan disrupts. @default none */
  readonly alongWith?: ReadonlySet<string>;
}

/** Something that would not come back after a machine is disrupted. */
export type ImpactLoss =
  | { readonly kind: 'launch-denied'; readonly reason: string }
  /** The service's last running tasks are on the machine, and could start nowhere. */
  | { readonly kind: 'no-place'; readonly service: string }
  | { readonly kind: 'missing-image'; readonly service: string; readonly image: string; readonly isRefused?: boolean }
  /** A waiting task of the service `rival` could take the room that the service needs on the next machine. */
  | { readonly kind: 'no-room'; readonly service: string; readonly rival: string }
  /** Only the service's old tasks work, and Swarm would replace them with tasks like those of its failed update. */
  | { readonly kind: 'failed-update'; readonly service: string }
  /** Data without a disk. Without `place`, it is in a local volume. */
  | {
      readonly kind: 'local-data';
      readonly volume: string;
      readonly services: readonly string[];
      readonly place?: DataPlace;
    }
  /**
   * The machine is the service's only healthy target in the load balancer. `movesWithTask` is true if the port is
   * published with `mode: host`, so that the machine which gets the task becomes the new target.
   */
  | { readonly kind: 'last-target'; readonly service: string; readonly movesWithTask: boolean }
  /** In a cluster without a load balancer, the machine has the last task of the proxy through which visitors come. */
  | { readonly kind: 'last-proxy'; readonly service: string };

export interface MachineImpact {
  /** The services that run on the machine and nowhere else, so that they pause. */
  readonly pausedServices: readonly string[];
  /** The host names of the services that pause. */
  readonly pausedHosts: readonly string[];
  /** The volumes whose disks are at the machine. */
  readonly disks: readonly string[];
  readonly losses: readonly ImpactLoss[];
}

/**
 * A planned drain, restart, replacement or removal of a machine, with the facts that the checks in this file share: the
 * cluster, its services, the machine's own nodes, and the nodes that remain.
 */
interface DisruptionContext extends Disruption {
  readonly cluster: Cluster;
  /** All services except the global ones, which belong to their machine and need no other place. */
  readonly services: readonly WorkloadSeen[];
  readonly ownNodes: ReadonlySet<string>;
  /** True for a node that is neither on the disrupted machine nor on another machine that is leaving. */
  stays(nodeId: string): boolean;
}

export function assessImpact(cluster: Cluster, disruption: Disruption): MachineImpact {
  const context = createDisruptionContext(cluster, disruption);
  const paused = context.services.filter(
    (service) => runsHere(context, service) && !service.runsOn.some(context.stays),
  );
  return {
    pausedServices: paused.map(({ name }) => name),
    pausedHosts: [...new Set(paused.flatMap(({ hosts }) => hosts))],
    disks: volumesAt(cluster.records, disruption.instance.logicalId),
    losses: [
      ...findDeniedLaunch(context),
      ...findImagesAtRisk(context),
      ...findServicesWithoutPlace(context, paused),
      ...findContestedRoom(context, paused),
      ...findFailedUpdates(context, paused),
      ...findDataWithoutDisk(context),
      ...findLastTargets(context),
      ...findLastProxies(context, paused),
    ],
  };
}

/**
 * True if the disk with Docker's data ends with the machine. A machine with a fixed IP address (logical ID) passes that
 * disk on to its replacement.
 */
export function losesOwnDisk({ instance, kind }: Disruption): boolean {
  return kind === 'remove' || (kind === 'replace' && instance.logicalId === undefined);
}

function createDisruptionContext(cluster: Cluster, disruption: Disruption): DisruptionContext {
  const { observation } = cluster;
  const ownNodes = new Set(cluster.nodesOn(disruption.instance.id).map(({ id }) => id));
  const stays = (nodeId: string) => {
    const instance = cluster.instanceOfNode(nodeId);
    const leaves =
      instance !== undefined && (isBeingRemoved(cluster, instance) || disruption.alongWith?.has(instance.id));
    return !ownNodes.has(nodeId) && !leaves;
  };
  const services = (observation.impact?.workloads?.services ?? []).filter(({ mode }) => mode !== 'global');
  return { ...disruption, cluster, services, ownNodes, stays };
}

function runsHere({ ownNodes }: DisruptionContext, { runsOn }: WorkloadSeen): boolean {
  return runsOn.some((nodeId) => ownNodes.has(nodeId));
}

function findDeniedLaunch({ cluster, instance, kind }: DisruptionContext): readonly ImpactLoss[] {
  const launch = cluster.observation.impact?.machines.get(instance.id)?.launch;
  return kind === 'replace' && launch?.kind === 'denied' ? [{ kind: 'launch-denied', reason: launch.reason }] : [];
}

function findImagesAtRisk(context: DisruptionContext): readonly ImpactLoss[] {
  const copies = context.cluster.observation.impact?.machines.get(context.instance.id)?.copies;
  const isAtRisk = (service: WorkloadSeen) => {
    if (runsHere(context, service)) return !restartsFromOwnDisk(context, service);
    const hasCopy = copies?.images.includes(service.image) === true;
    return hasCopy && losesOwnDisk(context) && !service.runsOn.some(context.stays);
  };
  return context.services
    .filter((service) => service.isImageMissing && isAtRisk(service))
    .map(({ name, image, isImageRefused }) => ({
      kind: 'missing-image',
      service: name,
      image,
      ...(isImageRefused && { isRefused: true }),
    }));
}

/**
 * True if the service needs no registry to start again: its tasks can run on no other node, and the machine keeps its
 * disk with the image.
 */
function restartsFromOwnDisk(context: DisruptionContext, service: WorkloadSeen): boolean {
  return context.kind !== 'drain' && !losesOwnDisk(context) && isBoundToMachine(context, service);
}

function isBoundToMachine(context: DisruptionContext, service: WorkloadSeen): boolean {
  const nodes = context.cluster.observation.impact?.workloads?.nodes;
  const others = nodes?.filter(({ id }) => takesTasksAfterwards(context, id));
  return others?.every((node) => !meetsConstraints(service, node)) === true;
}

function takesTasksAfterwards({ cluster: { swarm }, stays }: DisruptionContext, nodeId: string): boolean {
  const node = swarm.kind === 'quorum' ? swarm.nodes.find(({ id }) => id === nodeId) : undefined;
  if (node === undefined || !stays(nodeId)) return false;
  return takesTasks(node) || (isUnknownToLeader(node) && node.availability === 'active');
}

function findServicesWithoutPlace(context: DisruptionContext, paused: readonly WorkloadSeen[]): readonly ImpactLoss[] {
  const workloads = context.cluster.observation.impact?.workloads;
  if (workloads?.nodes === undefined || context.cluster.swarm.kind !== 'quorum' || paused.length === 0) return [];
  const moving = paused.filter((service) => service.mode === 'replicated' && !returnsToSameMachine(context, service));
  const unplaceable = findUnplaceable(moving, listAlternativeNodes(context, workloads), workloads.services);
  return unplaceable.map((service) => ({ kind: 'no-place', service }));
}

function findContestedRoom(context: DisruptionContext, paused: readonly WorkloadSeen[]): readonly ImpactLoss[] {
  const { cluster, instance, kind, ownNodes, services } = context;
  const workloads = cluster.observation.impact?.workloads;
  const node = workloads?.nodes?.find(({ id }) => ownNodes.has(id));
  if (kind !== 'replace' || workloads === undefined || node === undefined || needsRepair(cluster, instance)) return [];
  // Another instance type is the usual cure for waiting tasks, and the room that it has is unknown here.
  const { instanceType, fallbackTypes = [] } = cluster.groups.find(({ name }) => name === instance.group)?.spec ?? {};
  if (![instanceType, ...fallbackTypes].includes(instance.instanceType ?? instanceType)) return [];
  const servers = paused.filter(({ mode }) => mode === 'replicated');
  const returning = findUnplaceable(servers, listAlternativeNodes(context, workloads), workloads.services);
  return servers.flatMap((service) => {
    const rival = returning.includes(service.name) ? findRivalForRoom(service, node, services) : undefined;
    return rival === undefined ? [] : [{ kind: 'no-room', service: service.name, rival: rival.name }];
  });
}

function findFailedUpdates(context: DisruptionContext, paused: readonly WorkloadSeen[]): readonly ImpactLoss[] {
  const { cluster, instance } = context;
  // A lying worker can make any update fail (Safety 17). A bad AMI can too, and only its test's drain can prove that.
  const givesTasksToTrial = cluster.groups.some(({ trial }) => isDonor(trial, instance.id, cluster.now));
  if (needsRepair(cluster, instance) || givesTasksToTrial) return [];
  const hangs = (service: WorkloadSeen) => {
    const { update, restart, changedFor } = service.movement;
    const isOverdue = update === 'running' && restart === 'start-first' && changedFor >= LIMITS.move;
    return isOverdue && canMove(context, service);
  };
  return paused
    .filter((service) => service.mode === 'replicated' && (service.movement.update === 'failed' || hangs(service)))
    .map(({ name }) => ({ kind: 'failed-update', service: name }));
}

/** False if no other machine has a place for a task of the service. A task that has a place already proves that. */
function canMove(context: DisruptionContext, service: WorkloadSeen): boolean {
  const workloads = context.cluster.observation.impact?.workloads;
  if (workloads?.nodes === undefined || service.movement.busyOn.some(context.stays)) return true;
  return findUnplaceable([service], listAlternativeNodes(context, workloads), workloads.services).length === 0;
}

/** A service that has a task on a disrupted machine, and that another machine can run. */
export interface MovableService {
  readonly service: WorkloadSeen;
  readonly runsElsewhere: boolean;
}

export function findMovableServices(cluster: Cluster, disruption: Disruption): readonly MovableService[] {
  const context = createDisruptionContext(cluster, disruption);
  return context.services
    .filter(({ mode, movement }) => mode === 'replicated' && movement.busyOn.some((id) => context.ownNodes.has(id)))
    .filter((service) => !service.isImageMissing && canMove(context, service))
    .map((service) => ({ service, runsElsewhere: service.runsOn.some(context.stays) }));
}

/**
 * The nodes that can take this machine's tasks. If the machine needs a repair, workers' own reports are not trusted, so
 * that a lying worker can't block the repair (Safety 17).
 */
function listAlternativeNodes(context: DisruptionContext, workloads: WorkloadsSeen): readonly NodeRoomSeen[] {
  const { cluster, instance } = context;
  const { swarm } = cluster;
  if (swarm.kind !== 'quorum') return [];
  const others = workloads.nodes?.filter(({ id }) => takesTasksAfterwards(context, id)) ?? [];
  return others.flatMap((node) => {
    const worker = needsRepair(cluster, instance) ? findWorkerOfNode(cluster, node.id) : undefined;
    if (worker !== undefined) return replaceWorkerClaims({ cluster, instance, workloads }, node, worker);
    return hasProvenFault(cluster, swarm.machines.get(node.id)) ? [] : node;
  });
}

/**
 * True if the machine or its replacement will run the service again. That isn't assumed for a machine that can't start
 * tasks, because a repair may not help, and the cause may be on the disk that its replacement gets. A hanging Docker is
 * the exception, because a restart ends a hang, and nothing else would help a service that can only run there.
 */
function returnsToSameMachine(context: DisruptionContext, service: WorkloadSeen): boolean {
  const { cluster, instance, kind, ownNodes } = context;
  if (kind === 'restart' && hasHangingEngine(cluster, instance.id)) return true;
  if (kind === 'drain' || kind === 'remove' || hasProvenFault(cluster, instance.id)) return false;
  const node = cluster.observation.impact?.workloads?.nodes?.find(({ id }) => ownNodes.has(id));
  if (kind === 'restart' || node === undefined) return true;
  // The node attributes that change when the machine is replaced, so that constraints on them no longer match. The
  // hostname always changes. Without a fixed IP address, the node ID and the address change too.
  const changedAttributes =
    instance.logicalId === undefined ? ['node.hostname', 'node.id', 'node.ip'] : ['node.hostname'];
  const attributes = { ...node.attributes, ...Object.fromEntries(changedAttributes.map((key) => [key, 'a new one'])) };
  return meetsConstraints(service, { ...node, attributes });
}

function findDataWithoutDisk(context: DisruptionContext): readonly ImpactLoss[] {
  const inVolumes = findLocalData(context);
  // A saved volume is a known local volume too while the controller has the order to give it a disk.
  const unlisted = findUnlistedData(context.cluster, context, losesOwnDisk(context)).filter(
    ({ volume }) => !inVolumes.some((loss) => loss.kind === 'local-data' && loss.volume === volume),
  );
  return [...inVolumes, ...unlisted.map((data) => ({ kind: 'local-data', ...data }) as const)];
}

/**
 * Finds the local volumes that would be lost: a task that moves begins with an empty volume, and a copy that a task has
 * left behind ends with the machine's disk.
 */
function findLocalData(context: DisruptionContext): readonly ImpactLoss[] {
  const { cluster, instance } = context;
  const copies = cluster.observation.impact?.machines.get(instance.id)?.copies;
  const inUse = new Set(
    findLocalDataOn(cluster, [instance]).flatMap((localVolume) =>
      localVolume.instanceIds.length > 0 ? localVolume.volume : [],
    ),
  );
  const leftBehind = new Set(losesOwnDisk(context) ? copies?.volumes : []);
  // In a cluster with one machine, a task has nowhere else to start. So it finds its local volume again, as long as the
  // machine's disk survives.
  if (cluster.machines.length === 1 && !losesOwnDisk(context)) return [];
  const comesBack = (name: string) =>
    context.services.some((service) => service.name === name && restartsFromOwnDisk(context, service));
  const { volumes, isComplete } = surveyLocalData(cluster);
  const known = volumes
    .filter(({ volume, isGlobal }) => !isGlobal && (inUse.has(volume) || leftBehind.has(volume)))
    .filter(({ services }) => services.length === 0 || !services.every(comesBack));
  // While the managers can't list all volumes, a service may need any volume that has data on this machine.
  const unlisted = isComplete
    ? []
    : (copies?.volumes.filter((name) => volumes.every(({ volume }) => volume !== name)) ?? []);
  return [...known, ...unlisted.map((volume) => ({ volume, services: [] }))].map(({ volume, services }) => ({
    kind: 'local-data',
    volume,
    services,
  }));
}

/** Finds the services for which this machine is the load balancer's only healthy target. */
function findLastTargets({ cluster, instance, kind }: DisruptionContext): readonly ImpactLoss[] {
  const { observation, swarm } = cluster;
  if (observation.balancer?.seen !== true || swarm.kind !== 'quorum') return [];
  return observation.balancer.value.routes.flatMap(({ serviceId, targets, rule }): readonly ImpactLoss[] => {
    const healthy = targets.filter(({ state }) => state === 'healthy');
    const isLast = healthy.length > 0 && healthy.every(({ address }) => address === instance.logicalId);
    const service = swarm.services?.addressed?.find(({ id }) => id === serviceId);
    if (!isLast || rule === undefined || service === undefined) return [];
    const movesWithTask = service.ports.some(
      ({ mode, published }) => mode === 'host' && published === healthy[0]?.port,
    );
    // A drain loses the load balancer's target only if the port is published with `mode: host`, because a drained node
    // still forwards the requests of the routing mesh.
    return kind === 'drain' && !movesWithTask ? [] : [{ kind: 'last-target', service: service.name, movesWithTask }];
  });
}

/**
 * The proxies that open a web port only on this machine, in a cluster without a load balancer. The DNS records of the
 * sites lead here, so a task that starts on another machine doesn't bring the visitors back.
 */
function findLastProxies(context: DisruptionContext, paused: readonly WorkloadSeen[]): readonly ImpactLoss[] {
  const webPorts = listSitePorts(context.cluster.committed.spec).map((port) => `tcp/${port}`);
  const proxies = paused.filter(({ hostPorts }) => hostPorts.some((port) => webPorts.includes(port)));
  if (proxies.length === 0 || areAllSitesDown(context)) return [];
  return proxies
    .filter((proxy) => !mayRunOnLyingWorker(context, proxy))
    .map(({ name }) => ({ kind: 'last-proxy', service: name }));
}

/**
 * True if all services that the cluster's own proxy serves are down already, so that stopping the proxy loses nothing.
 * False if no service has a host name in its labels, because the proxy may then serve sites that Everswarm doesn't
 * know.
 */
function areAllSitesDown({ cluster }: DisruptionContext): boolean {
  const sites = cluster.observation.impact?.workloads?.services.filter(({ hosts }) => hosts.length > 0) ?? [];
  const unanswering = cluster.records.watch?.services.filter(({ kind }) => kind === 'address') ?? [];
  const isDown = ({ name, runsOn }: WorkloadSeen) =>
    runsOn.length === 0 || unanswering.some((watched) => watched.name === name);
  return sites.length > 0 && sites.every(isDown);
}

/**
 * True if a worker may be running a task of the proxy without reporting it. The proxy then doesn't count as lost, so
 * that a lying worker can't block this machine's repair (Safety 17).
 */
function mayRunOnLyingWorker(context: DisruptionContext, proxy: WorkloadSeen): boolean {
  const { cluster, instance } = context;
  const workloads = cluster.observation.impact?.workloads;
  const wanted = cluster.records.watch?.known?.services.find(({ name }) => name === proxy.name)?.wanted ?? 0;
  if (workloads === undefined || wanted <= proxy.runsOn.length || !needsRepair(cluster, instance)) return false;
  const isOnWorker = ({ id }: NodeRoomSeen) => findWorkerOfNode(cluster, id) !== undefined;
  return listAlternativeNodes(context, workloads).some((node) => isOnWorker(node) && meetsConstraints(proxy, node));
}
