import { compareText } from '../../base/text/text-order.ts';
import type { Timestamp } from '../../base/time.ts';
import type { PlanInput } from '../input.ts';
import type { ListedService } from '../seen/service-list.ts';
import type { TroubleKind } from '../swarm-events.ts';
import { chooseServiceCommand, type ServiceCause } from './causes.ts';
import { hasWorkedForMinutes } from './judgement.ts';
import type { WatchedService } from './records.ts';
import {
  type AddressFacts,
  createDeadUrlCheck,
  findContinuingSymptom,
  findServiceSymptom,
  type ServiceSymptom,
  withMachineNames,
} from './symptoms.ts';
import { describeUnregistered, withUnregisteredTasks } from './unregistered.ts';

/** A service that is down: `Service Down` has named it, and `Service Back` has not yet. */
export interface ServiceTrouble {
  readonly name: string;
  readonly kind: TroubleKind;
  readonly cause: ServiceCause;
  /** The service's problem as a clause, such as `0 of 2 tasks run`. */
  readonly why: string;
  /** When the service's last outage began. */
  readonly since: Timestamp;
  /** True if the service works again, but not yet for long enough to count as back. */
  readonly isRecovering: boolean;
  /** The command to run next. */
  readonly next: string;
}

/**
 * Lists the services that are down, the oldest trouble first. Only stored records are read, so no machine has to
 * answer.
 */
export function listServiceTroubles({ records }: Pick<PlanInput, 'records'>): readonly ServiceTrouble[] {
  return (records.watch?.services ?? [])
    .filter(({ toldAt }) => toldAt !== undefined)
    .map(({ name, kind, cause, why, since, relapsedAt = since, worksSince }) => {
      const next = chooseServiceCommand({ name, cause });
      return { name, kind, cause, why, since: relapsedAt, isRecovering: worksSince !== undefined, next };
    })
    .sort((a, b) => a.since - b.since || compareText(a.name, b.name));
}

/** When the outage of a service that fails now began, or `undefined` if the controller has not seen that outage yet. */
export function findStartOfOutage(watched: WatchedService, now: Timestamp): Timestamp | undefined {
  return hasWorkedForMinutes(watched, now) ? undefined : (watched.relapsedAt ?? watched.since);
}

/** Chooses the command that says more about the trouble of these services. */
export function chooseTroubleCommand(services: readonly Pick<WatchedService, 'name' | 'cause'>[]): string {
  const [service, ...others] = services;
  if (service === undefined || others.length > 0) return 'everswarm ps --all';
  return chooseServiceCommand(service);
}

export interface ServiceHealth extends ListedService {
  readonly trouble: ServiceTrouble | undefined;
  /**
   * What is wrong with the service right now, even if no message is sent because of a deployment or the service's
   * label.
   */
  readonly symptom: ServiceSymptom | undefined;
}

/**
 * Lists the services with their health: first those reported as down, then those with a new problem, then the others.
 */
export function listServiceHealth(
  cluster: Pick<PlanInput, 'records' | 'now'> & AddressFacts,
  services: readonly ListedService[],
): readonly ServiceHealth[] {
  const troubles = new Map(listServiceTroubles(cluster).map((trouble) => [trouble.name, trouble]));
  const hasDeadAddress = createDeadUrlCheck(cluster);
  const rank = ({ trouble, symptom }: ServiceHealth) => {
    if (trouble) return 0;
    return symptom ? 1 : 2;
  };
  const { registration } = cluster.records;
  // If an update has begun and ended since the controller's check, the tasks that the check has found are gone.
  const hasNewTasks = ({ changedFor, isUpdating }: ListedService) =>
    !isUpdating && cluster.now - changedFor > (registration?.listedAt ?? 0);
  return services
    .map((service) => (hasNewTasks(service) ? service : withUnregisteredTasks(service, registration)))
    .map((service) => withMachineNames(cluster, service))
    .map((service) => ({
      ...service,
      trouble: troubles.get(service.name),
      symptom:
        findServiceSymptom(service, hasDeadAddress(service.name, service.visits)) ??
        findContinuingSymptom(service, troubles.get(service.name)) ??
        describeUnregistered(service),
    }))
    .sort((a, b) => rank(a) - rank(b) || compareText(a.name, b.name));
}
