import type { EventRecord } from '../../aws/store/store.ts';
import { compareText } from '../../base/text/text-order.ts';
import { HOUR, MINUTE, type Timestamp } from '../../base/time.ts';
import { hasDeadSite } from '../../cluster/addresses/sites.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { volumesByService } from '../../cluster/disks/volume-use.ts';
import { describeFailingJob } from '../../cluster/jobs/trouble.ts';
import { chooseServiceCommand, type ServiceCause } from '../../cluster/services/causes.ts';
import type { KnownServices } from '../../cluster/services/records.ts';
import { createDeadUrlCheck, type ServiceSymptom } from '../../cluster/services/symptoms.ts';
import { listServiceHealth, listServiceTroubles, type ServiceHealth } from '../../cluster/services/troubles.ts';
import { formatServiceUrls } from '../addresses/address-overview.ts';
import { isAnswering } from '../addresses/in-words.ts';
import type { IngressOverview } from '../addresses/ingress-overview.ts';
import type { ClusterSituation } from '../situation.ts';
import { findRestoredStacks, type RestoredStack } from './restored-stacks.ts';

export interface ServicesOverview {
  /** How many services the Swarm has, or `undefined` if no manager has listed them. */
  readonly total: number | undefined;
  /** Why no manager has listed the services, although the machines were asked. */
  readonly unknown: string | undefined;
  /** When the controller last got a list of the services. Only set if no manager has listed them now. */
  readonly lastKnownAt?: Timestamp;
  /** The services, the worst first. Without a manager's list, these are the services that the controller remembers. */
  readonly list: readonly ServiceOverview[];
  /** The stacks whose last deployment has failed, the newest first. Left out if there are none. */
  readonly failedDeployments?: readonly FailedDeployment[];
  /**
   * The stacks that a restore of the Swarm from backups has reverted to an older release. The field is left out if
   * there are none.
   */
  readonly restoredStacks?: readonly RestoredStack[];
}

export interface FailedDeployment {
  readonly stack: string;
  readonly at: Timestamp;
  /** How the deployment failed, such as `release 4 failed at shop_web (by ana@laptop)`. */
  readonly why: string;
  /**
   * The command to suggest after the failed deployment: one that brings the stack back if a service is in trouble, and
   * otherwise `everswarm releases`.
   */
  readonly next: string;
}

/**
 * The conditions that a service can be in, the worst first.
 *
 * - `down`: the controller has sent `Service Down`, and the service still doesn't work
 * - `failing`: it doesn't work right now, but the controller has not reported it. Or it is a job whose last run went wrong
 * - `starting`: it lacks tasks or healthy targets, and Swarm is starting them
 * - `recovering`: it works again, and `Service Back` follows if that lasts
 * - `repeating`: its tasks end with success, and Swarm starts them again
 * - `unknown`: no manager has listed it now, and the controller has reported no trouble
 * - `scheduled`: it is a job. `everswarm jobs` shows its runs, which are not listed here
 * - `done`: its tasks have ended with success
 * - `stopped`: it has no replicas
 */
const CONDITIONS = [
  'down',
  'failing',
  'starting',
  'recovering',
  'repeating',
  'unknown',
  'healthy',
  'scheduled',
  'done',
  'stopped',
] as const;
export type ServiceCondition = (typeof CONDITIONS)[number];

export interface ServiceOverview {
  readonly name: string;
  readonly condition: ServiceCondition;
  /** The service's numbers of tasks, or `undefined` if no manager has listed the service. */
  readonly tasks: Pick<ServiceHealth, 'running' | 'wanted' | 'done'> | undefined;
  /**
   * If the service's condition is `unknown`: how many tasks ran and were wanted when the controller last got a list of
   * the services.
   */
  readonly lastKnown?: Pick<ServiceHealth, 'running' | 'wanted'>;
  /** What is wrong with the service, such as `0 of 2 tasks run`. It never quotes text from containers. */
  readonly why: string | undefined;
  /** The cause of the trouble, if the service is down or failing. */
  readonly cause?: ServiceCause;
  /**
   * The kind of the diagnosed problem outside the service, such as `machine-down`, that explains its trouble. Then the
   * views don't suggest the command in `next`.
   */
  readonly explainedBy?: string;
  /** When the service's trouble began, if the controller has seen it. */
  readonly since: Timestamp | undefined;
  /** The `everswarm` command to suggest for finding out why the service is in trouble. */
  readonly next: string | undefined;
  readonly isJob?: true;
  /** False if the service's label `everswarm.notify` turns notifications off. */
  readonly isWatched: boolean;
  readonly urls: readonly string[];
  /**
   * The names of the service's volumes that have EBS disks, and of its local Docker volumes whose loss Everswarm warns
   * about.
   */
  readonly volumes: readonly string[];
}

type Verdict = Omit<ServiceOverview, 'urls' | 'volumes'>;

export function buildServicesOverview(
  { cluster, services, stacks = [] }: ClusterSituation,
  ingress: IngressOverview | undefined,
): ServicesOverview {
  const listed = services?.seen === true ? services.value : undefined;
  const judge = createServiceJudge(cluster, ingress);
  const all = listed?.services ?? [];
  // Each run of a cron job is a service whose name ends with its scheduled time in 12 digits. Those services are left
  // out of the list.
  const withoutJobRuns = all.filter(({ name, follows }) => follows !== 'clock' || !/-\d{12}$/.test(name));
  const states = listServiceHealth(cluster, withoutJobRuns);
  const names = new Set(states.map(({ name }) => name));
  const isComplete = listed !== undefined && listed.services.length >= listed.total;
  // If the manager's list of services is incomplete, the troubled services that the controller remembers fill the gaps.
  // If it is complete, a service that it lacks has been removed.
  const remembered = (isComplete ? [] : listServiceTroubles(cluster))
    .filter(({ name }) => !names.has(name))
    .map(({ name, cause, why, since, next, isRecovering }): Verdict => {
      const verdict = isRecovering
        ? { ...NO_TROUBLE, condition: 'recovering' as const }
        : { condition: 'down' as const, cause, why, since, next };
      return { name, ...verdict, tasks: undefined, isWatched: true };
    });
  const jobs = (isComplete ? [] : (cluster.records.jobs?.jobs ?? [])).flatMap((job): Verdict[] => {
    const failing =
      names.has(job.name) || (job.schedule ?? job.problem) === undefined ? undefined : describeFailingJob(job);
    const unlisted = { name: job.name, tasks: undefined, isWatched: true, isJob: true } as const;
    return failing === undefined ? [] : [{ ...unlisted, condition: 'failing', ...NO_TROUBLE, ...failing }];
  });
  const isGone = (stack: string): boolean => isComplete && !all.some(({ name }) => name.startsWith(`${stack}_`));
  const restoredStacks = findRestoredStacks({ cluster, stacks }, isGone);
  const judged = [...states.map(judge), ...remembered, ...jobs];
  const failedDeployments = stacks
    .filter(({ kind }) => kind === 'action-failed')
    .map((event) => ({ stack: event.subject, at: event.at, why: event.reason, next: chooseNextCommand(event, judged) }))
    .filter(({ stack, at }) => !isGone(stack) || cluster.now - at < FORGET_EMPTY_STACK_AFTER)
    .sort((a, b) => b.at - a.at);
  const urls = new Map(ingress?.addresses?.map((one) => [one.service, one.urls]));
  const volumes = volumesByService(cluster);
  const known = listed === undefined ? cluster.records.watch?.known : undefined;
  const earlier = new Map(known?.services.map((one) => [one.name, describeUnlistedService(cluster, one)]));
  const unknown = [...earlier.values()].filter(({ name }) => !judged.some((one) => one.name === name));
  return {
    total: listed && listed.total - (all.length - withoutJobRuns.length),
    unknown: services?.seen === false ? services.reason : undefined,
    ...(known && { lastKnownAt: known.at }),
    list: [...judged, ...unknown]
      .map((one) => ({
        ...one,
        urls: urls.get(one.name) ?? earlier.get(one.name)?.urls ?? [],
        volumes: volumes?.get(one.name) ?? earlier.get(one.name)?.volumes ?? [],
      }))
      .sort((a, b) => rankOf(a) - rankOf(b) || compareText(a.name, b.name)),
    ...(failedDeployments.length > 0 && { failedDeployments }),
    ...(restoredStacks.length > 0 && { restoredStacks }),
  };
}

/**
 * Chooses the command to suggest for a failed deployment. The command that the deployment logged may restore older
 * data, so it is suggested only while a service of the stack is in trouble.
 */
function chooseNextCommand({ subject: stack, next }: EventRecord, services: readonly Verdict[]): string {
  const hasTrouble = services.some(({ name, why, isJob }) => name.startsWith(`${stack}_`) && why && !isJob);
  return next !== undefined && hasTrouble ? next : `everswarm releases ${stack}`;
}

function describeUnlistedService({ committed }: Cluster, known: KnownServices['services'][number]): ServiceOverview {
  const { name, running, wanted, address, volumes, sites = [] } = known;
  const { ingress } = committed.deployment;
  const urls = address && ingress ? formatServiceUrls(address, ingress) : sites;
  const lastKnown = { running, wanted };
  return { name, condition: 'unknown', ...NO_TROUBLE, tasks: undefined, lastKnown, isWatched: true, urls, volumes };
}

/** A stack whose first deployment failed before it had services counts as removed after this long. */
const FORGET_EMPTY_STACK_AFTER = HOUR;

function rankOf({ condition, isWatched }: Verdict): number {
  const isQuietlyFailing = condition === 'failing' && !isWatched;
  return CONDITIONS.indexOf(condition) + (isQuietlyFailing ? 0.5 : 0);
}

const NO_TROUBLE = { why: undefined, since: undefined, next: undefined } as const;

const REPEATS = 'it ends with exit code 0, and Swarm starts it again (`everswarm docs releases`)';

/**
 * The problem to show for a service whose URL the load balancer is still health-checking. The controller only waits
 * then, but visitors get no answer yet.
 */
const SILENT: ServiceSymptom = { kind: 'address', cause: 'no-answer', why: "its address doesn't answer yet" };

function createServiceJudge(cluster: Cluster, ingress: IngressOverview | undefined): (state: ServiceHealth) => Verdict {
  const seenSince = new Map(cluster.records.watch?.services.map(({ name, since }) => [name, since]));
  const jobs = new Map(cluster.records.jobs?.jobs.map((job) => [job.name, describeFailingJob(job)]));
  const hasDeadAddress = createDeadUrlCheck(cluster);
  const silent = new Set(
    ingress?.addresses?.filter((one) => one.state !== 'unknown' && !isAnswering(one)).map(({ service }) => service),
  );
  const findSymptom = (state: ServiceHealth): ServiceSymptom | undefined => {
    const { name, wanted, visits, trouble } = state;
    if (state.symptom !== undefined) return state.symptom;
    // A URL that was down stays down until an answer shows that it works again.
    const isUrlDead = visits ? hasDeadSite(visits) : hasDeadAddress(name);
    if (trouble?.kind === 'address' && !trouble.isRecovering && isUrlDead === undefined) return trouble;
    // A URL that doesn't answer yet counts only behind the load balancer. Behind the user's own proxy (`visits`), it
    // may be waiting for its first certificate, which is no fault of the service.
    return wanted > 0 && visits === undefined && silent.has(name) ? SILENT : undefined;
  };

  return (state) => {
    const { name, running, wanted, done, isWatched, trouble } = state;
    const common = { name, tasks: { running, wanted, done }, isWatched };
    const job = state.follows === 'clock' && wanted === 0 ? jobs.get(name) : undefined;
    if (job !== undefined) return { ...common, isJob: true, condition: 'failing', ...NO_TROUBLE, ...job };

    const symptom = findSymptom(state);
    if (symptom === undefined) return { ...common, ...judgeWithoutSymptom(state) };
    const { why, cause } = symptom;
    if (trouble === undefined && isStarting(state, symptom))
      return { ...common, condition: 'starting', ...NO_TROUBLE, why };
    const condition = trouble === undefined ? 'failing' : 'down';
    const next = chooseServiceCommand({ name, cause });
    return { ...common, condition, cause, why, since: seenSince.get(name), next };
  };
}

function judgeWithoutSymptom(state: ServiceHealth): Pick<Verdict, 'condition' | 'why' | 'since' | 'next'> {
  const { repeats, trouble, wanted, follows, done } = state;
  if (repeats && trouble === undefined) return { condition: 'repeating', ...NO_TROUBLE, why: REPEATS };
  if (wanted !== 0) return { condition: trouble ? 'recovering' : 'healthy', ...NO_TROUBLE };
  if (follows === 'clock') return { condition: 'scheduled', ...NO_TROUBLE };
  return { condition: done > 0 ? 'done' : 'stopped', ...NO_TROUBLE };
}

/** For this long after a deployment, a service that lacks tasks counts as starting. */
const TASK_START_TIME = 10 * MINUTE;
/** For this long after a deployment, a service whose URL lacks healthy targets counts as starting. */
const URL_OPENING_TIME = 2 * MINUTE;

function isStarting({ isStarting, unplaced, changedFor, visits }: ServiceHealth, { kind }: ServiceSymptom): boolean {
  // A URL that doesn't answer counts as starting only behind the load balancer, which needs several health checks to
  // notice a new task. A direct test request (`visits`) shows the present state.
  if (kind === 'address') return visits === undefined && changedFor < URL_OPENING_TIME;
  return kind === 'tasks' && isStarting && unplaced === 0 && changedFor < TASK_START_TIME;
}
