import { machineCount } from '../../spec/groups/groups.ts';
import type { Cluster } from '../cluster.ts';
import { volumesByService } from '../disks/volume-use.ts';
import type { LostMachine } from '../machine.ts';
import type { ServiceWarning } from '../resources/warnings.ts';
import type { ServiceCause } from '../services/causes.ts';
import { CAUSES_IN_APP } from '../services/causes.ts';
import type { StackFailure } from '../services/failed-releases.ts';
import { seemToShareStack } from '../services/scaled-to-zero.ts';
import { type ClusterFinding, type FindingKind, SYMPTOM } from './finding.ts';

/** All that a diagnosis needs. The controller and the command line both have these facts, so they come to one result. */
export interface DiagnosisFacts {
  readonly cluster: Cluster;
  /** The actions that the controller postpones (holds), because they would be unsafe now. */
  readonly held: readonly HeldAction[];
  /** The services that don't work. */
  readonly services: readonly DiagnosedService[];
  /** @default no release has failed */
  readonly failedReleases?: readonly StackFailure[] | undefined;
  /** The services that have no replicas. @default none */
  readonly scaledToZero?: readonly string[] | undefined;
  /** The warnings about memory, disk space and logs. @default those in the cluster's records */
  readonly warnings?: readonly ServiceWarning[];
  /** The machines that ended without the controller's intention, and whose replacements don't work yet. */
  readonly lost: readonly LostMachine[];
  /** Why the last new machine of a fixed IP address or a group was terminated. @default none was */
  readonly failedBoots?: readonly { readonly subject: string; readonly reason: string }[] | undefined;
  /** Since when too few managers have answered the controller. @default unknown */
  readonly silentSince?: number | undefined;
  /** When the controller last reported. @default the controller itself asks, so it is running */
  readonly lastPassAt?: number | undefined;
  /** The latest error of a controller that runs, but has stopped reporting. @default no such error is known */
  readonly passError?: string | undefined;
}

export interface HeldAction {
  readonly rule: string;
  readonly subject: string;
  readonly reason: string;
  /** Set if nothing but the data in these local volumes keeps the machine. */
  readonly localVolumes?: readonly string[] | undefined;
}

export interface DiagnosedService {
  readonly name: string;
  readonly cause: ServiceCause;
  /** What is wrong with the service, as a clause such as `0 of 2 tasks run`. */
  readonly why: string;
  /** When the service's trouble began. @default just now */
  readonly since?: number | undefined;
}

/** A problem of the cluster, before the diagnosis has checked whether it only follows from another problem. */
export interface PossibleFinding extends ClusterFinding {
  readonly kind: FindingKind;
  /**
   * The key that identifies this problem, such as `service:shop_web` (see `SYMPTOM`). If an earlier problem lists this
   * key among its consequences (`symptoms`), this problem is not shown separately.
   * @default the problem is always shown
   */
  readonly about?: string;
}

/** A function that examines the cluster for one kind of problem, such as a lost quorum, and returns each occurrence. */
export type FindingSource = (facts: DiagnosisFacts) => readonly PossibleFinding[];

/**
 * Returns a key such as `service:shop_web` for each failing service that matches `isAffected`. A diagnosed problem
 * lists these keys as its consequences (`symptoms`), so that the services aren't reported separately.
 */
export function listServiceSymptoms(
  { services }: DiagnosisFacts,
  isAffected: (service: DiagnosedService) => boolean = () => true,
): readonly string[] {
  return services.filter(isAffected).map(({ name }) => SYMPTOM.service(name));
}

/**
 * Returns a key for each action that the controller postpones and that matches `isAffected`. A diagnosed problem lists
 * these keys as its consequences (`symptoms`), so that the actions aren't reported separately.
 */
export function listHoldSymptoms(
  { held }: DiagnosisFacts,
  isAffected: (hold: HeldAction) => boolean,
): readonly string[] {
  return held.filter(isAffected).map(({ rule, subject }) => SYMPTOM.hold(rule, subject));
}

/** Lists the services that use one of these volumes. Without a quorum, it uses the services that were last known. */
export function findVolumeUsers(cluster: Cluster, volumes: readonly string[]): readonly string[] {
  const lastKnownServices = cluster.records.watch?.known?.services ?? [];
  const serviceToVolumes =
    volumesByService(cluster) ?? new Map(lastKnownServices.map((service) => [service.name, service.volumes]));
  return [...serviceToVolumes]
    .filter(([, serviceVolumes]) => serviceVolumes.some((volume) => volumes.includes(volume)))
    .map(([name]) => name);
}

/**
 * Returns a key such as `volume:shop_data` for each of these volumes, and for each failing service that needs one. A
 * diagnosed problem lists these keys as its consequences (`symptoms`), so that they aren't reported separately.
 */
export function listVolumeSymptoms(facts: DiagnosisFacts, volumes: readonly string[]): readonly string[] {
  const users = findVolumeUsers(facts.cluster, volumes);
  // An app fails while its stack's database is down. If it still fails afterwards, it gets a finding of its own then.
  const mayNeedUser = ({ name, cause }: DiagnosedService) =>
    name.includes('_') && CAUSES_IN_APP.includes(cause) && users.some((user) => seemToShareStack(user, name));
  const services = listServiceSymptoms(facts, (service) => users.includes(service.name) || mayNeedUser(service));
  return [...volumes.map(SYMPTOM.volume), ...services];
}

/** Lists the volumes whose disks belong on the machine with this fixed IP address (logical ID). */
export function findVolumesAt({ disks }: Cluster, logicalId: string): readonly string[] {
  return disks.filter(({ record }) => record.home === logicalId && record.state === 'used').map(({ volume }) => volume);
}

/** True if the cluster has one machine, so that all services depend on that machine. */
export function hasSingleMachine({ managerIds, groups }: Cluster): boolean {
  return (
    managerIds.declared.size === 1 &&
    groups.every(({ spec }) => spec.flavor !== 'swarm-worker' || machineCount(spec) === 0)
  );
}
