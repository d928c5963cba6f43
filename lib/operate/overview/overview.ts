import type { ClusterStatus } from '../../aws/store/status.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterFinding } from '../../cluster/diagnosis/finding.ts';
import { groupMembers } from '../../cluster/groups/in-service.ts';
import type { HeldRule } from '../../cluster/held-rules.ts';
import type { UnplacedTasks, Wait } from '../../cluster/input.ts';
import type { Pause, Recovery } from '../../cluster/records.ts';
import type { SwarmNode } from '../../cluster/seen/observation.ts';
import { describeForeignSwarmNode, findForeignNodes } from '../../cluster/swarm/strangers.ts';
import type { Held } from '../../controller/plan/action.ts';
import type { FlavorName } from '../../spec/spec.ts';
import { buildIngressOverview, type IngressOverview } from '../addresses/ingress-overview.ts';
import { findBalancerFailure } from '../addresses/refused-changes.ts';
import { buildSitesOverview } from '../addresses/site-overview.ts';
import { computeRolloutStatus, type RolloutStatus } from '../change/rollout.ts';
import { buildVolumeOverviews, type SpareDisk, spareDisks, type VolumeOverview } from '../disks/volume-overview.ts';
import type { NextAction } from '../preview/change-preview.ts';
import { nextActions } from '../preview/next-actions.ts';
import { type AppOverview, buildAppOverviews } from '../services/apps.ts';
import { buildServicesOverview, type ServicesOverview } from '../services/services-overview.ts';
import { type ClusterSituation, isWhole } from '../situation.ts';
import { localDataNotes } from './data-notes.ts';
import { diagnoseSituation, withoutMisleadingAdvice } from './findings.ts';
import { createMachineReader, type MachineOverview } from './machine-overview.ts';
import { collectPlanNotes, type NoteWithSubject, type PlanNote } from './notes.ts';
import { describeQuorum, type QuorumOverview } from './quorum-overview.ts';
import { type SizeOverview, sizeOverview } from './size-overview.ts';
import { findVacancies, type Vacancy } from './vacancies.ts';

/** The state of a cluster as plain data. `status`, its JSON output and the dashboard all show this. */
export interface ClusterOverview {
  readonly cluster: string;
  /** When the state was read, in milliseconds since the epoch. */
  readonly at: number;
  readonly spec: { readonly version: number; readonly committedAt: number; readonly committedBy: string };
  readonly whole: boolean;
  /**
   * Whether the machines were asked for their health through Systems Manager. If not, only EC2's view is known, and the
   * state of the Swarm is unknown.
   */
  readonly asked: boolean;
  /** `removing`: the cluster is being deleted. `recovering`: a new Swarm starts from one surviving manager. */
  readonly mode: 'active' | 'paused' | 'removing' | 'recovering';
  readonly pause: Pause | undefined;
  readonly recovery: Recovery | undefined;
  /** The diagnosed problems of the cluster (findings), with causes before their effects. Empty if nothing is wrong. */
  readonly findings: readonly ClusterFinding[];
  readonly quorum: QuorumOverview;
  /** The state of the services. It doesn't affect `whole`, which says that all machines exist and are healthy. */
  readonly services: ServicesOverview;
  readonly apps: readonly AppOverview[];
  /** The declared groups: the managers first, then the others by name. */
  readonly groups: readonly GroupOverview[];
  /** Machines of the cluster that `swarm.yaml` no longer declares. */
  readonly others: readonly MachineOverview[];
  /** Swarm nodes that are on no machine of the cluster, managers first. Empty without a quorum. */
  readonly strangers: readonly StrangerSeen[];
  /** The public IP addresses of the machines, from `Deployment.publicAddresses`. */
  readonly publicAddresses?: readonly string[];
  /** The services' URLs, or `undefined` if there is no load balancer and no service needs one. */
  readonly ingress: IngressOverview | undefined;
  /** The services' volumes that have a disk or get one, by name. */
  readonly volumes: readonly VolumeOverview[];
  readonly spareDisks: readonly SpareDisk[];
  /**
   * The tasks that no machine has room for. The controller measures that only if a group autoscales, so the list is
   * otherwise empty.
   */
  readonly unplaced: readonly UnplacedTasks[];
  /**
   * The notes on what the controller does or waits for that are about none of the groups, machines and volumes in this
   * overview.
   */
  readonly elsewhere: readonly NoteWithSubject[];
  /** The actions that the controller would take if it ran now. */
  readonly doing: readonly NextAction[];
  readonly held: readonly Held[];
  readonly waiting: readonly Wait[];
  /**
   * When the controller last checked the cluster, and whether all machines were healthy then. `undefined` if it has not
   * run yet.
   */
  readonly lastPass: Pick<ClusterStatus, 'at' | 'whole' | 'notWholeSince'> | undefined;
}

export interface StrangerSeen extends Pick<SwarmNode, 'id' | 'role' | 'hostname' | 'address' | 'state'> {
  /** The node in words, such as `manager "laptop" at 10.42.0.77`. */
  readonly what: string;
}

export interface GroupOverview {
  readonly name: string;
  readonly flavor: FlavorName;
  readonly declared: number;
  readonly healthy: number;
  /** While the state of all the group's machines is unknown: how many were last known to be healthy, and when. */
  readonly lastKnown?: { readonly healthy: number; readonly at: number };
  readonly rollout: RolloutStatus;
  /**
   * Why autoscaling has chosen the group's size, or `undefined` if `swarm.yaml` declares a fixed number of machines.
   */
  readonly size: SizeOverview | undefined;
  /** Notes about the group as a whole. */
  readonly notes: readonly PlanNote[];
  /**
   * The group's machines, sorted by fixed IP address (logical ID) or instance ID. A fixed address that has no machine
   * at the moment is included.
   */
  readonly machines: readonly MachineOverview[];
  /** The machines that a group with a `size` lacks. @default none */
  readonly vacancies?: readonly Vacancy[];
}

export function buildClusterOverview(situation: ClusterSituation): ClusterOverview {
  const { cluster, plan, asked, status } = situation;
  const { committed, records } = cluster;
  const { version, committedAt, committedBy, spec } = committed;
  const notes = collectPlanNotes({ ...plan, held: plan.held.filter(({ rule }) => !MODE_RULES.has(rule)) });
  const readMachine = createMachineReader(situation, notes);
  const groups = cluster.groups.map((group): GroupOverview => {
    const rollout = computeRolloutStatus(cluster, group.name);
    const machines = groupMembers(cluster, group).map(({ logicalId, instance }) =>
      readMachine(group, logicalId, instance),
    );
    const vacancies = findVacancies(situation, group);
    const healthy = machines.filter(({ condition }) => condition === 'healthy').length;
    return {
      name: group.name,
      flavor: group.spec.flavor,
      declared: rollout.declared,
      healthy,
      ...(isAllUnknown(machines) && findLastKnownHealth(status, group.name)),
      rollout,
      size: sizeOverview(cluster, group),
      notes: [...notes.about([group.name]), ...localDataNotes(cluster, group)],
      machines,
      ...(vacancies.length > 0 && { vacancies }),
    };
  });
  const shown = new Set(groups.flatMap(({ machines }) => machines.map(({ instanceId }) => instanceId)));
  const others = cluster.instances
    .filter(({ id, state }) => state !== 'terminated' && !shown.has(id))
    .map((instance) => readMachine(undefined, instance.logicalId, instance));
  const ingress =
    buildSitesOverview(situation.services) ??
    buildIngressOverview(committed.deployment.ingress, cluster.observation.balancer, cluster.serviceAddresses, {
      list: situation.services,
      failure: findBalancerFailure(status),
    });
  const observed = buildServicesOverview(situation, ingress);
  const findings = diagnoseSituation(situation, observed);
  const services = withoutMisleadingAdvice(observed, findings);
  const volumes = buildVolumeOverviews(cluster, notes);
  return {
    cluster: spec.cluster,
    at: cluster.now,
    spec: { version, committedAt, committedBy },
    whole: isWhole(situation),
    asked,
    mode: determineMode(cluster),
    pause: records.pause,
    recovery: records.recovery,
    findings,
    quorum: describeQuorum(situation),
    services,
    apps: buildAppOverviews(services, situation.stacks ?? [], volumes),
    groups: [...groups.filter(isOfManagers), ...groups.filter((group) => !isOfManagers(group))],
    others,
    strangers: (findForeignNodes(cluster) ?? []).map(describeForeignNode),
    ...(committed.deployment.publicAddresses && { publicAddresses: committed.deployment.publicAddresses }),
    ingress,
    volumes,
    spareDisks: spareDisks(cluster),
    unplaced: cluster.lastLoads?.unplaced ?? [],
    elsewhere: notes.elsewhere(),
    doing: nextActions(plan.actions),
    held: plan.held,
    waiting: plan.waiting,
    lastPass:
      status === undefined ? undefined : { at: status.at, whole: status.whole, notWholeSince: status.notWholeSince },
  };
}

function isAllUnknown(machines: readonly MachineOverview[]): boolean {
  return machines.length > 0 && machines.every(({ condition }) => condition === 'unknown');
}

function findLastKnownHealth(status: ClusterStatus | undefined, group: string): Pick<GroupOverview, 'lastKnown'> {
  const swarm = status?.known?.swarm;
  const known = swarm?.groups.find(({ name }) => name === group);
  return swarm && known ? { lastKnown: { healthy: known.healthy, at: swarm.at } } : {};
}

function describeForeignNode(node: SwarmNode): StrangerSeen {
  const { id, role, hostname, address, state } = node;
  return { id, role, hostname, address, state, what: describeForeignSwarmNode(node) };
}

/**
 * The reasons for postponing actions that only say that the controller is paused or the cluster is being deleted. The
 * notes leave them out, because the overview's `mode` shows that already.
 */
const MODE_RULES: ReadonlySet<string> = new Set<HeldRule>(['paused', 'removing']);

function isOfManagers({ flavor }: GroupOverview): boolean {
  return flavor === 'swarm-manager';
}

function determineMode({ records }: Cluster): ClusterOverview['mode'] {
  if (records.mode === 'removing') return 'removing';
  if (records.pause !== undefined) return 'paused';
  return records.recovery === undefined ? 'active' : 'recovering';
}
