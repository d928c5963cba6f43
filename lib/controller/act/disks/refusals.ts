import { shortList } from '../../../base/text/few.ts';
import { MINUTE, type Timestamp } from '../../../base/time.ts';
import type { DiskRecord } from '../../../cluster/disks/records.ts';
import type { DiskAttempt, ReservationRequest } from '../../plan/disks/actions.ts';
import type { DiskStepFailure, StepResult } from './attempt.ts';

/** A machine's report that its disk script has failed or refused to do something for a volume. */
export interface MachineRefusal {
  readonly instanceId: string;
  /**
   * True if the machine is a Swarm worker. A compromised worker may lie, so the message says how to continue without
   * it.
   */
  readonly isWorker: boolean;
  readonly failure: DiskStepFailure;
}

/** For this long after a person orders a change, a worker may still be stopping the task that uses its local volume. */
const TASK_STOP_TIME = MINUTE;

/**
 * Decides whether all machines have now reserved (or released) a volume's name, given those that refused. Reserving the
 * name keeps Docker from creating an empty local volume with it.
 */
export function judgeReservation(
  attempt: DiskAttempt & ReservationRequest,
  refusals: readonly MachineRefusal[],
  now: Timestamp,
): StepResult {
  const { record, how, waives } = attempt;
  const { volume, change, waiver } = record;
  const mayBeStopping = change !== undefined && Math.abs(now - change.order) < TASK_STOP_TIME;
  const [first, ...more] = refusals.filter(
    ({ instanceId, failure }) => !waives?.workers.includes(instanceId) || (failure.code === 'Busy' && mayBeStopping),
  );
  if (first !== undefined) return explainDiskRefusals(record, [first, ...more]);
  if (refusals.length > 0 || waives?.isPartial === true) {
    const who = shortList(refusals.map(({ instanceId }) => instanceId)) || 'the workers that are unhealthy';
    const learnt = { waiver: { since: waiver?.since ?? now, askedAt: now } };
    return { ok: true, detail: `reserved the name ${volume}, but not on ${who}`, learnt };
  }
  const isReserved = how !== 'free';
  const detail = `all machines have ${isReserved ? 'reserved' : 'released'} the name ${volume}`;
  return { ok: true, detail, learnt: { isReserved, waiver: undefined } };
}

/**
 * Chooses which machine's refusal to report, and adds advice. A local Docker volume of the same name is reported first,
 * because a person must decide about its data. An honest worker with the only copy of the data answers like a worker
 * that lies, so the advice covers both cases.
 */
export function explainDiskRefusals(
  record: DiskRecord,
  refusals: readonly [MachineRefusal, ...MachineRefusal[]],
): DiskStepFailure {
  const local = refusals.filter(({ failure }) => failure.code === 'LocalVolume');
  if (local.length === 0) return withAdviceAboutWorker(record, refusals[0]);
  const localOn = local.map(({ instanceId }) => instanceId);
  const worker = local.find(({ isWorker }) => isWorker)?.instanceId;
  const message =
    worker === undefined ? describeLocalVolume(record, localOn) : describeClaimedLocalVolume(record, localOn, worker);
  return { ok: false, code: 'LocalVolume', message, retry: 'backoff', localOn };
}

function describeLocalVolume({ volume, state }: DiskRecord, localOn: readonly string[]): string {
  const problem = `${shortList(localOn)} ${localOn.length === 1 ? 'has' : 'have'} a local volume with this name`;
  const what = state === 'wanted' ? 'copy its data, or add `--empty` to do without it' : 'set it aside';
  return `${problem}. Run \`everswarm volumes keep ${volume}\` to ${what}`;
}

function describeClaimedLocalVolume({ volume, state }: DiskRecord, localOn: readonly string[], worker: string): string {
  const others = localOn.filter((instanceId) => instanceId !== worker);
  const otherMachines = others.length === 0 ? '' : ` (also: ${shortList(others)})`;
  const problem = `the worker ${worker} says that it has a local volume with this name${otherMachines}`;
  const keep = `everswarm volumes keep ${volume}`;
  const lie = 'If your services never used this volume there, the worker may be lying';
  const replace = `\`everswarm machine replace ${worker}\``;
  if (state !== 'wanted') return `${problem}. Run \`${keep}\` to set it aside. ${lie}: then also run ${replace}`;
  const empty = `don't copy its data, but run \`${keep} --empty\`, which ignores this worker, and ${replace}`;
  return `${problem}. If that is your data, \`${keep}\` copies it to the disk. ${lie}: ${empty}`;
}

function withAdviceAboutWorker(
  { volume, state, change }: DiskRecord,
  { instanceId, isWorker, failure }: MachineRefusal,
): DiskStepFailure {
  if (!isWorker) return failure;
  const isNew = state === 'wanted' && change === undefined;
  const empty = isNew ? ` To begin without its data, run \`everswarm volumes keep ${volume} --empty\`.` : '';
  const replace = `If you don't trust this worker, run \`everswarm machine replace ${instanceId}\``;
  return { ...failure, message: `${failure.message}.${empty} ${replace}` };
}
