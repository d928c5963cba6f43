import { printableLine } from '../../../base/text/printable.ts';
import { counted } from '../../../base/text/words.ts';
import { MINUTE, SECOND, type Timestamp } from '../../../base/time.ts';
import { REPLICA_LIMITS } from '../../../cluster/replicas/labels.ts';
import type { ScaledService } from '../../../cluster/replicas/records.ts';
import { withoutSurplus } from '../../follow/placed.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';

/** What the controller knows and does about the autoscaling of one service. */
export interface ScalingSeen {
  /** The controller's record for the service. */
  readonly entry: ScaledService | undefined;
  readonly isPaused: boolean;
  /**
   * Whether the controller already autoscales its maximum number of services, so that further services with the labels
   * for autoscaling aren't scaled.
   */
  readonly isFull: boolean;
  readonly now: Timestamp;
}

/** Why a service has its number of replicas. */
export interface ScalingReason {
  /**
   * A code for why an autoscaled service has its number of replicas: the controller's own, or `unseen` (not checked
   * yet), `outside` (the minimum and maximum) or `controller-paused`.
   */
  readonly reason: ScaledService['why']['kind'] | 'unseen' | 'outside' | 'controller-paused';
  /** The mean CPU use of a task, in percent of its reservation. */
  readonly used?: number | undefined;
  /** When `used` was measured. */
  readonly usedAt?: Timestamp | undefined;
  /** The reason for people, e.g. `6 of 2-10: CPU 58% of the reservation, target 60%; shrinks to 4 in 3 min`. */
  readonly why: string;
}

/**
 * A CPU measurement older than this is shown as "about", because the controller stores one only when something changes,
 * so it may be off by some percent.
 */
const FRESH_MS = 150 * SECOND;

/**
 * Explains why a service has its number of replicas.
 * @returns `undefined` if the service has no labels for autoscaling
 */
export function explainScaling(service: ServiceState, scalingState: ScalingSeen): ScalingReason | undefined {
  const { scaling, scalingProblem, desired } = service;
  if (scalingProblem !== undefined) return { reason: 'refused', why: `doesn't autoscale: ${scalingProblem}` };
  if (scaling === undefined) return undefined;
  const { min, max, target } = scaling;
  const { entry, isFull, now } = scalingState;
  if (entry === undefined && isFull) {
    return {
      reason: 'refused',
      why: `doesn't autoscale: the controller scales only the oldest ${REPLICA_LIMITS.services} services`,
    };
  }
  const { wish: recordedSettings, replicas, asked: requestedChange } = entry ?? {};
  const hasSameSettings =
    recordedSettings?.min === min && recordedSettings.max === max && recordedSettings.target === target;
  // Ignores what the controller has recorded about the service's autoscaling if the record is outdated. It is outdated
  // if its minimum, maximum, CPU target or number of replicas differs from the service's, as after a deployment or
  // `docker service scale`.
  const validEntry = hasSameSettings && (replicas === desired || requestedChange?.to === desired) ? entry : undefined;
  const [reason, clause] =
    explainBySwarm(service, scalingState) ??
    (validEntry === undefined ? UNSEEN : explainByController(validEntry, desired, now));
  const { used, usedAt, figures } = describeCpuUse(validEntry, desired, now);
  const why = `${desired} of ${min}-${max}: ${figures}target ${target}%${clause === '' ? '' : `; ${clause}`}`;
  return { reason, used, usedAt, why };
}

/** The CPU use that the controller has measured, if that figure still applies. `figures` is the text for people. */
function describeCpuUse(entry: ScaledService | undefined, desired: number, now: Timestamp) {
  // Right after the controller has changed the number of replicas, its CPU measurement still belongs to the previous
  // number, so the measurement is not shown.
  const isOutdated = entry?.why.kind === 'scaling' && entry.asked?.from !== desired;
  if (entry?.used === undefined || isOutdated) return { used: undefined, usedAt: undefined, figures: '' };
  const used = Math.round(entry.used);
  const approximation = now - entry.at > FRESH_MS ? 'about ' : '';
  return { used, usedAt: entry.at, figures: `CPU ${approximation}${used}% of the reservation, ` };
}

type Verdict = readonly [ScalingReason['reason'], clause: string];

const UNSEEN: Verdict = ['unseen', "waits for the controller's next check"];
const OFF: Verdict = ['off', 'off until you scale or deploy it'];
const UPDATING: Verdict = ['updating', 'waits for the update'];
const PAUSED: Verdict = ['paused', 'waits, because Swarm has paused its update; deploy it again'];

/**
 * Explains a service's number of replicas from what the Swarm shows now, such as a running update. That is newer than
 * the controller's autoscaling record.
 */
function explainBySwarm(service: ServiceState, { isPaused }: ScalingSeen): Verdict | undefined {
  const { desired, update, scaling } = service;
  if (desired === 0) return OFF;
  if (isPaused) return ['controller-paused', 'waits for `everswarm cluster resume`'];
  if (update?.state.endsWith('paused')) return PAUSED;
  if (update !== undefined && !update.state.endsWith('completed')) return UPDATING;
  const isOutside = scaling !== undefined && (desired < scaling.min || desired > scaling.max);
  if (isOutside) return ['outside', 'the controller returns it to the range'];
  const { surplus } = withoutSurplus(service);
  return surplus === undefined ? undefined : explainUnplacedTasks(surplus);
}

function explainUnplacedTasks(tasks: number): Verdict {
  return ['unplaced', `no machine has room for ${counted(tasks, 'task')}`];
}

function explainByController(
  { why, asked: requestedChange, last }: ScaledService,
  desired: number,
  now: number,
): Verdict {
  switch (why.kind) {
    case 'steady':
      return [why.kind, ''];
    case 'least':
      return [why.kind, 'at the minimum'];
    case 'most':
      return [why.kind, 'at the maximum'];
    case 'scaling': {
      const { from = desired, to = desired, used } = requestedChange ?? last ?? {};
      if (to !== desired) return [why.kind, `${to > from ? 'grows' : 'shrinks'} to ${to}`];
      const cause = used === undefined ? '' : `, which used ${Math.round(used)}%`;
      return [why.kind, `has just ${to > from ? 'grown' : 'shrunk'} from ${from}${cause}`];
    }
    case 'quiet':
      return [why.kind, `shrinks to ${why.to} in ${Math.max(1, Math.ceil((why.shrinksAt - now) / MINUTE))} min`];
    case 'silent': {
      const check = why.machine === undefined ? '' : ` (check ${printableLine(why.machine)})`;
      return [why.kind, `no CPU measurements from ${counted(why.tasks, 'task')}, so it doesn't shrink${check}`];
    }
    case 'unplaced':
      return explainUnplacedTasks(why.tasks);
    case 'starting':
    case 'deployed':
      return [why.kind, 'waits for the first CPU measurements'];
    case 'refused':
      return [why.kind, printableLine(why.problem)];
    case 'updating':
    case 'paused':
    case 'off':
      // The controller recorded an update, a pause or zero replicas, but the Swarm no longer shows that. So the service
      // waits for the controller's next check.
      return UNSEEN;
  }
}
