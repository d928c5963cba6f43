/** Chooses what a person should run after a failed command. The step that is most likely to help comes first. */
import { OperateError } from '../../../operate/errors.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import { isRolledBack } from '../../follow/progress.ts';
import type { DataOffer } from '../../model/data-return.ts';
import type { KeptPart, NextStep, WriteSummary } from '../../model/failure-report.ts';
import type { DeployOutcome, StoppedOutcome } from '../../model/outcome.ts';
import { formatSkipFlags } from '../../model/skip-flags.ts';
import type { ServiceChange } from '../../swarm/write-log.ts';
import { mayHaveChangedData, type StartedCode } from './started-code.ts';
import { listWrittenServices } from './summarize-writes.ts';

/**
 * How a command has failed. `outcome` has the state of the stack, if the command got as far as checking whether the
 * stack runs.
 */
export interface CommandFailure {
  readonly error: unknown;
  readonly outcome?: StoppedOutcome | undefined;
}

/** A failure with the evidence on whether the data may have changed. */
export interface JudgedFailure extends CommandFailure {
  readonly started: StartedCode;
}

/** What a person can roll back to after a failed deployment: the code, and the data of some volumes. */
export interface WayBack {
  readonly canRollBack: boolean;
  readonly offers: readonly DataOffer[];
}

/** How the undo of a failed `deploy` has ended. Its `error` is `undefined` if it has succeeded. */
export interface UndoResult extends Pick<WayBack, 'offers'> {
  readonly error: unknown;
  /**
   * The state of the stack after the automatic rollback. Absent if that rollback ended with an error before it could
   * check whether the stack runs.
   */
  readonly outcome?: DeployOutcome | undefined;
  /**
   * True if `everswarm rollback` would return to another version than the automatic rollback did. That happens if the
   * version that ran before the deployment is not known to have worked, but an older version is.
   */
  readonly hasBetterTarget: boolean;
  /** Set if the undo has broken these `urls`, so that the command has returned to the new version. */
  readonly forward?: Pick<UndoResult, 'error' | 'outcome'> & { readonly urls: readonly string[] };
}

const errorCodeOf = (error: unknown) => (error instanceof OperateError ? error.code : undefined);

/**
 * Whether the command has ended before it was clear whether the deployed version works, so that running the same
 * command again can continue.
 */
function isUnfinished({ error, outcome }: CommandFailure | UndoResult): boolean {
  const hasOutage = outcome?.kind === 'stopped' && outcome.hasOutage;
  return errorCodeOf(error) !== 'StackFailed' && !hasOutage;
}

/**
 * Whether another person has changed the stack meanwhile. The command then gives no advice, because that could undo the
 * other person's work.
 */
export function isOvertaken({ error }: Pick<CommandFailure, 'error'>): boolean {
  return errorCodeOf(error) === 'StackChanged';
}

export function inspectStack(stack: string): NextStep {
  return { kind: 'inspect', command: `everswarm ps ${stack}` };
}

/** A restore discards writes, so it needs evidence that the data may have changed, and follows all other steps. */
function offerRestore(offers: readonly DataOffer[], started: StartedCode): readonly NextStep[] {
  if (offers.length === 0 || !mayHaveChangedData(started)) return [];
  const hasOnlyRoutine = offers.every(({ isRoutine }) => isRoutine);
  return [{ kind: 'restore', offers, suspectsStart: started === 'image' || (started === 'earlier' && hasOnlyRoutine) }];
}

/**
 * Mentions the restore although the previous version is not known to fail. It comes before all other steps, because
 * people copy the last command.
 */
function askAboutRestore(offers: readonly DataOffer[], started: StartedCode): readonly NextStep[] {
  return offerRestore(offers, started).map((step) => ({ ...step, isQuestion: true }));
}

/** Whether a service is down with its previous version, because it is unchanged or Swarm has rolled it back. */
function failsWithPreviousVersion({ outcome }: CommandFailure, stack: string, writes: WriteSummary): boolean {
  const written = listWrittenServices(writes).map((name) => `${stack}_${name}`);
  const down = outcome?.services.filter(({ name }) => outcome.down.includes(name)) ?? [];
  return down.some((service) => isRolledBack(service) || (written.length > 0 && !written.includes(service.name)));
}

/** Leaves out the advice to roll back if the undo has kept a working site on its new code, because of a migration. */
export function withoutFutileRollback(steps: readonly NextStep[], kept: readonly KeptPart[]): readonly NextStep[] {
  return kept.some(({ kind }) => kind === 'migrated') ? steps.filter(({ kind }) => kind !== 'rollBack') : steps;
}

export function adviseAfterDeploy(
  failure: JudgedFailure,
  { stack, writes }: { readonly stack: string; readonly writes: WriteSummary },
  { canRollBack, offers }: WayBack,
): readonly NextStep[] {
  if (failure.outcome?.isStopping) return [{ kind: 'repeat', command: undefined }];
  const failed = new Set(failure.outcome?.failures?.map(({ service }) => service));
  const stopped = (failure.outcome?.services ?? []).filter(({ name, stopped }) => stopped && failed.has(name));
  // If all failed services are merely stopped, and their restart policy starts no new task, the Compose files are not
  // at fault, and a restart is all that is needed.
  if (stopped.length > 0 && stopped.length === failed.size) {
    return [{ kind: 'start', command: `everswarm restart ${stopped.map(({ name }) => name).join(' ')}` }];
  }
  // Whether a rollback could help: this command has changed services, or it has seen services fail, which an earlier
  // command may have deployed.
  const mayRunBadVersion = listWrittenServices(writes).length > 0 || failure.outcome?.failures !== undefined;
  const steps: readonly NextStep[] = [
    isUnfinished(failure) ? { kind: 'repeat', command: undefined } : { kind: 'fix' },
    ...(canRollBack && mayRunBadVersion ? [{ kind: 'rollBack', command: `everswarm rollback ${stack}` } as const] : []),
  ];
  if (failsWithPreviousVersion(failure, stack, writes)) return [...steps, ...offerRestore(offers, failure.started)];
  return [...askAboutRestore(offers, failure.started), ...steps];
}

/**
 * Chooses the next steps after the automatic rollback of a failed `deploy`.
 * @param started what the failed release has started, whose work the undo can't reverse
 */
export function adviseAfterUndo(undo: UndoResult, stack: string, started: StartedCode): readonly NextStep[] {
  const restore = offerRestore(undo.offers, started);
  // The restore is left out if its snapshots belong to an older version than the one that the automatic rollback has
  // brought back, because it would then throw away data that a working version has written.
  const question = undo.hasBetterTarget ? [] : askAboutRestore(undo.offers, started);
  if (isOvertaken(undo.forward ?? undo)) return [inspectStack(stack)];
  if (undo.forward !== undefined) return [{ kind: 'fix' }];
  // An old task that Swarm has kept doesn't show that the previous version can still start on the data.
  const mayBeDamaged = started === 'migration' || undo.outcome?.services.some(isRolledBack);
  if (undo.error === undefined) return [...(mayBeDamaged ? question : []), { kind: 'fix' }];
  if (errorCodeOf(undo.error) === 'NoWayBack') return [{ kind: 'fix' }];
  const withoutRepeat = adviseIfRepeatIsFutile(undo.outcome, `everswarm rollback ${stack}`);
  if (withoutRepeat !== undefined) return [...question, { kind: 'fix' }, ...withoutRepeat];
  if (isUnfinished(undo) || undo.hasBetterTarget) return adviseAnotherRollback(undo, stack, started);
  // The automatic rollback has brought back code that worked before, and that code fails now. So the data is the likely
  // cause, but a corrected deployment comes before a restore, because it loses no writes.
  return restore.length > 0 ? [{ kind: 'fix' }, ...restore] : [inspectStack(stack), { kind: 'fix' }];
}

function adviseAnotherRollback(undo: UndoResult, stack: string, started: StartedCode): readonly NextStep[] {
  const rollBack = { kind: 'rollBack', command: `everswarm rollback ${stack}` } as const;
  const restore = offerRestore(undo.offers, started);
  // The undo may have failed because the new image has migrated the data. Repeating it would then fail too.
  const suspectsData = started === 'image' && restore.length > 0 && !isUnfinished(undo);
  return suspectsData ? [{ kind: 'fix' }, rollBack, ...restore] : [...askAboutRestore(undo.offers, started), rollBack];
}

/** Chooses the next steps after an incomplete rollback, unless the same command can get further later on. */
function adviseIfRepeatIsFutile(outcome: DeployOutcome | undefined, command: string): readonly NextStep[] | undefined {
  const incomplete = outcome?.kind === 'stopped' ? outcome.incomplete : undefined;
  if (incomplete === undefined || incomplete.some(({ state }) => state === 'waiting' || state === 'blocked'))
    return undefined;
  const volumes = [...new Set(incomplete.flatMap((one) => one.volumes))];
  // The error names the remedy that loses no data.
  return volumes.length === 0 ? [] : [{ kind: 'leaveData', command: withSkipFlags(command, volumes), volumes }];
}

export function withSkipFlags(command: string, volumes: readonly string[] = []): string {
  return volumes.length === 0 ? command : `${command} ${formatSkipFlags(volumes)}`;
}

/** The commands that can follow a rollback. */
export interface RollbackCommands extends Pick<WayBack, 'offers'> {
  /** The command line that repeats this rollback, with the options that choose its release and its volumes. */
  readonly command: string;
  /** The command that rolls back to an even older release; `undefined` if the Swarm keeps none. */
  readonly further: string | undefined;
}

export function adviseAfterRollback(
  failure: JudgedFailure,
  { command, further, offers }: RollbackCommands,
): readonly NextStep[] {
  const withoutRepeat = adviseIfRepeatIsFutile(failure.outcome, command);
  if (withoutRepeat !== undefined) {
    const afterKnownRisk = offers.filter(({ isRoutine }) => !isRoutine);
    return withoutRepeat.length > 0 ? withoutRepeat : offerRestore(afterKnownRisk, 'earlier');
  }
  // Suggests running the rollback again if it has no clear result, or if it has ended before it could start the earlier
  // version, in which case there is no `outcome`.
  if (isUnfinished(failure) || failure.outcome === undefined) return [{ kind: 'repeat', command }];
  const restore = offerRestore(offers, failure.started);
  if (further === undefined) return [{ kind: 'fix' }, ...restore];
  const olderVersion = { kind: 'rollBackFurther', command: further } as const;
  // If a migration keeps this version from working, an even older one is unlikely to work.
  return restore.length > 0 ? [{ kind: 'fix' }, olderVersion, ...restore] : [olderVersion];
}

export function adviseAfterRestartOrScale(
  failure: CommandFailure,
  stack: string,
  changes: readonly ServiceChange[],
): readonly NextStep[] {
  const formerNumbers = changes.flatMap(({ name, replaced = {}, written = {} }) =>
    replicasOf(replaced) === replicasOf(written) ? [] : `${name}=${replicasOf(replaced)}`,
  );
  const scaleBack = { kind: 'scaleBack', command: `everswarm scale ${formerNumbers.join(' ')}` } as const;
  return [
    isUnfinished(failure) ? { kind: 'repeat', command: undefined } : inspectStack(stack),
    ...(formerNumbers.length > 0 ? [scaleBack] : []),
  ];
}

/** Picks the suggested command that the diagnosis offers before a corrected deployment, if there is one. */
export function chooseRescueCommand(steps: readonly NextStep[]): string | undefined {
  for (const step of steps) {
    if (step.kind === 'keepNewerImage') return undefined;
    const isRescue =
      step.kind === 'repeat' || step.kind === 'rollBack' || step.kind === 'scaleBack' || step.kind === 'start';
    if (isRescue && step.command !== undefined) return step.command;
  }
  return undefined;
}
