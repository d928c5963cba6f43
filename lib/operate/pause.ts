import { GarbledItemError } from '../aws/store/errors.ts';
import { shortList } from '../base/text/few.ts';
import { formatInstanceCommand } from '../cluster/diagnosis/machine-states.ts';
import { isStoppedOnRequest } from '../cluster/groups/stopped.ts';
import type { Pause, Records } from '../cluster/records.ts';
import { describeUnreadable, filterUnreadable } from '../cluster/unreadable.ts';
import { wakeController } from './change/proposal.ts';
import { OperateError } from './errors.ts';
import { logDecision, type Operator } from './operator.ts';
import { loadSpecAndRecords } from './situation.ts';

export interface PauseOutcome {
  /** The pause that is in force. */
  readonly pause: Pause;
  readonly wasPaused: boolean;
}

/**
 * Pauses the controller until it is resumed. If it is running, it finishes its current action. A controller that is
 * already paused keeps its first pause, because that reason tells colleagues when it is safe to resume.
 */
export async function pauseController(operator: Operator, reason: string): Promise<PauseOutcome> {
  const { store, clock, by, cluster } = operator;
  const records = await loadRecords(operator);
  const isUnreadable = filterUnreadable(records, 'pause').length > 0;
  const earlier = isUnreadable ? undefined : records.pause;
  const pause = earlier ?? { by, reason, at: clock.now() };
  if (earlier === undefined) await store.setPause(pause);
  await logDecision(operator, { name: 'pause', subject: cluster, reason });
  await wakeController(operator);
  return { pause, wasPaused: earlier !== undefined };
}

export function describeEarlierPause({ by, reason }: Pause): string {
  return `The controller was already paused by ${by}, and keeps that reason: ${reason}.`;
}

/**
 * Makes the warning for a command whose request the controller can't carry out while it is paused. It says who paused
 * the controller, and why.
 */
export function pauseWarning({ by, reason }: Pause): string {
  return `${by} paused the controller: ${reason}. It does nothing until \`everswarm cluster resume\`.`;
}

/**
 * Resumes the controller.
 * @param isForced true if the person accepts that the controller terminates stopped machines
 * @returns the pause that ended
 * @throws OperateError `NotPaused`, `MachinesStopped`
 */
export async function resumeController(operator: Operator, { isForced = false } = {}): Promise<Pause> {
  const records = await loadRecords(operator);
  // If DynamoDB has a record of a pause that can't be parsed, the controller counts as paused, so that `cluster resume`
  // can delete the broken record.
  const [unreadablePause] = filterUnreadable(records, 'pause');
  const pause =
    records.pause ??
    (unreadablePause && { by: 'somebody', reason: describeUnreadable(unreadablePause), at: operator.clock.now() });
  if (pause === undefined) {
    const message = `the controller of ${operator.cluster} is not paused`;
    throw new OperateError('NotPaused', message, '`everswarm status` shows what it is doing.');
  }
  if (!isForced) await refuseStoppedMachines(operator);
  await operator.store.setPause(undefined);
  const reason = `${pause.by} had paused the controller: ${pause.reason}`;
  await logDecision(operator, { name: 'resume', subject: operator.cluster, reason });
  await wakeController(operator);
  return pause;
}

/** The controller terminates each stopped machine, and the data on the machine's root disk is then lost. */
async function refuseStoppedMachines(operator: Operator): Promise<void> {
  const { instances } = await operator.observe({ withHints: false });
  const stopped = instances.filter(isStoppedOnRequest);
  const [first] = stopped;
  if (first === undefined) return;
  const names = shortList(stopped.map(({ id, logicalId }) => logicalId ?? id));
  const message = `the controller stays paused, because it would terminate these stopped machines: ${names}`;
  const start = formatInstanceCommand('start-instances', first.zone, stopped);
  const remedy =
    `To keep the machines, run \`${start}\`, and resume once they run. ` +
    'To have them replaced, run `everswarm cluster resume --force`.';
  throw new OperateError('MachinesStopped', message, remedy);
}

/** A pause needs no spec, so it also works if a newer version has stored a spec that this command can't read. */
async function loadRecords(operator: Operator): Promise<Records> {
  try {
    return (await loadSpecAndRecords(operator)).records;
  } catch (error) {
    if (!(error instanceof GarbledItemError)) throw error;
    return (await operator.store.load(() => {})).records;
  }
}
