import type { EventRecord } from '../../aws/store/events.ts';
import { WARNING_KINDS } from '../../cluster/swarm-events.ts';
import type { ActionKind } from '../../controller/plan/action.ts';
import { ACTIONS } from '../../controller/plan/action-table.ts';

/** The tone of an event: `bad` is trouble, `unsure` may become trouble, `busy` is under way, and `off` is neutral. */
export type EventTone = 'good' | 'busy' | 'bad' | 'unsure' | 'off';

export function isActionKind(name: string): name is ActionKind {
  return Object.hasOwn(ACTIONS, name);
}

/** The controller takes these actions only when something has gone wrong. */
const AFTER_TROUBLE: ReadonlySet<string> = new Set<ActionKind>(['pauseRollout', 'rollBack', 'beginRecovery']);

export function eventToneOf({ kind, name }: EventRecord): EventTone {
  switch (kind) {
    case 'action-failed':
    case 'warning':
    case 'error':
      return 'bad';
    case 'machine':
    case 'service':
      return name === 'back' ? 'good' : 'bad';
    case 'held':
      return 'unsure';
    case 'whole':
      return 'good';
    case 'not-whole':
      return 'busy';
    // An ordinary action gets the neutral tone `off`, without a check mark, because a deployment, for example, is
    // logged before anybody knows whether it works.
    case 'action':
      return AFTER_TROUBLE.has(name) ? 'bad' : 'off';
    case 'spec':
    case 'woken':
      return 'off';
  }
}

/** Says what one event reports, without its reason, such as `shop_web is down`. */
export function formatEventTitle({ kind, name, subject: slot, notice, release }: EventRecord): string {
  const subject = describeSlot(slot);
  switch (kind) {
    case 'service':
      return formatServiceTitle(name, subject, notice?.services?.length ?? 0);
    case 'machine':
      return name === 'lost' ? `lost machine ${subject}` : `${subject} is ${name}`;
    case 'whole':
      return `${subject} is whole`;
    case 'not-whole':
      return `${subject} is not whole`;
    case 'action-failed':
      return isActionKind(name) ? `failed to ${describeActionOn(name, subject)}` : `${name} ${subject} failed`;
    case 'held':
    case 'warning':
    case 'error':
      return `${kind} ${name} ${subject}`;
    case 'action':
    case 'spec':
    case 'woken':
      if (release?.isByHand) return `change ${subject}`;
      return isActionKind(name) ? describeActionOn(name, subject) : `${name} ${subject}`;
  }
}

/**
 * Formats the title of an event of the kind `service`, which says that services are down or back, or that a cron job
 * failed or did not run.
 */
function formatServiceTitle(name: string, subject: string, serviceCount: number): string {
  if (name === 'down' || name === 'back') return serviceCount > 1 ? `services are ${name}` : `${subject} is ${name}`;
  if (name === 'still-down') return `${serviceCount > 1 ? 'services are' : `${subject} is`} still down`;
  if (WARNING_KINDS.some((kind) => kind === name)) return `warning about ${subject}`;
  return `job ${subject} ${name === 'job-failed' ? 'failed' : 'did not run'}`;
}

function describeActionOn(name: ActionKind, subject: string): string {
  const { words } = ACTIONS[name];
  return words.endsWith(` ${subject}`) ? words : `${words} (${subject})`;
}

/**
 * Turns the group and zone of a machine's launch (its slot), e.g. `workers/eu-west-1a`, into `workers in eu-west-1a`.
 */
export function describeSlot(subject: string): string {
  return subject.replace(/\b([a-z][a-z0-9-]*)\/([a-z]{2}-[a-z0-9-]+)/g, '$1 in $2');
}

/**
 * The title for a history line that merges several actions of the controller, such as `rebooting %` while they last and
 * `rebooted %` afterwards. The title applies if the line contains the action `step`. `%` is replaced by the names of
 * the machines or volumes.
 */
export interface WorkPurpose {
  readonly step: ActionKind;
  readonly doing: string;
  readonly done: string;
  /** The titles to use if the history line is about several machines. @default the titles for one machine */
  readonly plural?: Pick<WorkPurpose, 'doing' | 'done'>;
}

const LAUNCHING_SEVERAL = { doing: 'starting new machines for %', done: 'started new machines for %' };

/**
 * The titles for history lines that merge several actions of the controller. A line gets the title of the first action
 * in this list that it contains.
 */
export const PURPOSES: readonly WorkPurpose[] = (
  [
    ['fillDisk', 'copying the data of % to its disk', 'copied the data of % to its disk'],
    ['createDisk', 'creating a disk for %', '% has a new disk'],
    ['growDisk', 'growing the disk of %', 'grew the disk of %'],
    ['attachDisk', 'attaching the disk of %', 'attached the disk of %'],
    ['freeDisk', 'detaching the disk of %', 'detached the disk of %'],
    ['unmountDisk', 'unmounting the disk of %', 'unmounted the disk of %'],
    ['snapshotFailedDisk', 'taking a snapshot of the failed %', 'took a snapshot of the failed %'],
    ['snapshotDisk', 'taking a snapshot of %', 'took a snapshot of %'],
    ['openAddress', 'opening the address of %', 'opened the address of %'],
    ['guardAddress', 'changing who may reach %', 'changed who may reach %'],
    ['closeAddress', 'closing the address of %', 'closed the address of %'],
    ['launch', 'starting a new machine for %', 'started a new machine for %'],
    ['terminate', 'terminating %', 'terminated %'],
    ['rebootMachine', 'rebooting %', 'rebooted %'],
    ['restartEngine', 'restarting Docker on %', 'restarted Docker on %'],
    ['repairNetwork', 'repairing the network of %', 'repaired the network of %'],
    ['growFileSystem', 'growing the file system of %', 'grew the file system of %'],
    ['beginOperation', 'working on %', 'worked on %'],
    ['suspect', 'checking %', 'checked %'],
    ['deregisterManager', 'keeping requests away from %', 'kept requests away from %'],
  ] as const
).map(([step, doing, done]) => ({ step, doing, done, ...(step === 'launch' && { plural: LAUNCHING_SEVERAL }) }));
