/**
 * The automatic rollback (the undo) with which `deploy` ends a failed release. `verdict/undo/choose-undo.ts` decides
 * what is undone, and the steps are those of `rollback.ts`.
 */
import { isAwsError } from '../aws/errors.ts';
import { shortList } from '../base/text/few.ts';
import { OperateError } from '../operate/errors.ts';
import type { DeployOptions } from './model/options.ts';
import type { FollowedAddress } from './model/outcome.ts';
import type { NextRelease } from './model/planned.ts';
import type { DeployContext } from './model/tools.ts';
import { isUrlDown } from './model/visitor-errors.ts';
import { createDatabaseMover } from './move-data.ts';
import { findUndoScope, type UndoScope } from './plan/rollback/undo-scope.ts';
import type { FailureResponse } from './release/ending/end-command.ts';
import { adviseAfterUndo, type CommandFailure, type UndoResult } from './release/ending/next-steps.ts';
import type { StartedCode } from './release/ending/started-code.ts';
import { planAskAndLock } from './release/lock.ts';
import { planRollback, type RollbackOptions, returnAndUnlock } from './rollback.ts';
import { numberReleases } from './swarm/history.ts';
import { readStoredReleases, underLock } from './swarm/manager.ts';
import { SessionError } from './swarm/session-steps.ts';
import { listServiceChanges } from './swarm/write-log.ts';
import { chooseUndo, isTimeout, type UndoableDeployment } from './verdict/undo/choose-undo.ts';
import { type FailureState, readFailureState } from './verdict/undo/failure-state.ts';

/** @returns `undefined` if the command has `--no-rollback`, or no new version that an undo could take back */
export function prepareUndo(
  connected: DeployContext,
  planned: UndoableDeployment,
  { undoes, skip, timeout, isStrict }: Pick<DeployOptions, 'undoes' | 'skip' | 'timeout' | 'isStrict'>,
): FailureResponse['chooseUndo'] {
  const { release } = planned;
  if (!undoes || release === undefined || release.isTooLarge) return undefined;
  if (release.about.isSame && release.about.continues === undefined) return undefined;
  const options = { stack: release.stack, skip, timeout, isStrict, waits: true };
  return async (failure) => {
    connected.operator.timeouts?.restart();
    const choice = await unlessCutOff(chooseUndo(connected, planned, { ...failure, wait: options }));
    if (choice === undefined) return { kept: [] };
    const { scope, kept, state } = choice;
    const failed = { planned, release, state, started: failure.started, hasTimedOut: isTimeout(failure) };
    return { kept, run: scope && (() => undo(connected, { ...failed, scope }, options)) };
  };
}

const isExpected = (error: unknown) =>
  error instanceof OperateError || error instanceof SessionError || isAwsError(error);

/** Returns `undefined` after an error of a manager or of AWS, which must not hide why the deployment has failed. */
async function unlessCutOff<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (isExpected(error)) return undefined;
    throw error;
  }
}

/** The newest release of a stack, which this command has made, and what to take back of it. */
interface Reversal {
  readonly release: NextRelease;
  readonly scope: UndoScope;
  /** What the failed deployment has started, whose work no undo can reverse. */
  readonly started: StartedCode;
}

interface FailedDeployment extends Reversal {
  readonly planned: UndoableDeployment;
  readonly state: FailureState;
  /** The release has only timed out, so its services may have been about to start. */
  readonly hasTimedOut: boolean;
}

async function undo(connected: DeployContext, failed: FailedDeployment, options: RollbackOptions): Promise<UndoResult> {
  const { person, writes } = connected;
  const { stack } = options;
  const hasWritten = failed.scope.replaced.size > 0;
  person.tell(
    hasWritten ? `Rolling ${stack} back.` : `No service needs a rollback. Checking that ${stack} still works.`,
  );
  const earlierWrites = writes.entries.length;
  const { release, ...result } = await reverse(connected, failed, options);
  const changes = listServiceChanges(writes.entries.slice(earlierWrites));
  if (release === undefined || result.outcome === undefined || changes.length === 0) return result;

  const urls = await unlessCutOff(findUrlsBrokenByUndo(connected, { failed, result }, options));
  if (urls === undefined || urls.length === 0) return result;
  const stored = await unlessCutOff(readStoredReleases(connected.session, stack, true));
  const record = stored && numberReleases(stored.kept).find(({ name }) => name === release.name);
  if (record === undefined) return result;
  person.tell(`The rollback has broken ${shortList(urls)}. Returning ${stack} to the new version.`);
  // A service without a running task can't be the reason why the URL worked, so it keeps its previous version.
  const wasDown = (name: string) =>
    !failed.hasTimedOut && failed.state.failed.has(name) && !isRunning(failed.state, name);
  const undone = { before: result.outcome.plan.before, changes: changes.filter(({ name }) => !wasDown(name)) };
  const scope = findUndoScope(undone, record, false);
  const { outcome, error } = await reverse(connected, { ...failed, release, scope }, options);
  return { ...result, forward: { urls, outcome, error } };
}

const isRunning = ({ services }: FailureState, name: string) =>
  services.some((one) => one.name === name && one.running > 0);

/** Lists the URLs that don't work after the undo, and that worked with the failed release or were still starting. */
async function findUrlsBrokenByUndo(
  connected: DeployContext,
  { failed, result: { outcome } }: { readonly failed: FailedDeployment; readonly result: UndoResult },
  options: RollbackOptions,
): Promise<readonly string[]> {
  const worked = failed.state.addresses
    .filter(({ answers, errorStatus }) => answers || (failed.hasTimedOut && errorStatus === undefined))
    .map(({ service }) => service);
  if (outcome?.kind !== 'stopped' || outcome.error.code === 'Interrupted' || worked.length === 0) return [];
  const wait = outcome.failures !== undefined && outcome.down.length > 0 ? options : undefined;
  const { addresses } = await readFailureState(connected, { ...failed.planned, plan: outcome.plan, outcome, wait });
  // A URL without any answer may only be waiting for a previous version that starts slowly.
  const hasFailed = outcome.down.length > 0 && !isTimeout(outcome);
  const isBroken = (one: FollowedAddress) => isUrlDown(one) && (one.errorStatus !== undefined || hasFailed);
  return addresses.filter((one) => worked.includes(one.service) && isBroken(one)).flatMap(({ urls }) => urls);
}

/** Takes back the changes of this command's newest release, as a further release. It doesn't ask the user. */
async function reverse(
  connected: DeployContext,
  { release, scope, started }: Reversal,
  options: RollbackOptions,
): Promise<UndoResult & { readonly release?: NextRelease | undefined }> {
  const { person, session } = connected;
  connected.operator.timeouts?.restart();
  // Planning works under the lock of the release that is taken back, so it fails if another release has begun meanwhile.
  const context = {
    ...connected,
    session: underLock(session, release),
    person: { ...person, confirm: async () => {} },
  };
  let nextStepFacts: Pick<UndoResult, 'offers' | 'hasBetterTarget'> = { offers: [], hasBetterTarget: false };
  try {
    const { moveData, withAttempt } = createDatabaseMover(context, options);
    const makePlan = () => planRollback(context, withAttempt(options), scope);
    const planned = await planAskAndLock(context, makePlan, { question: '', moveData, timeout: options.timeout });
    nextStepFacts = { offers: planned.commands.offers, hasBetterTarget: planned.hasBetterTarget };
    const advise = (failure: CommandFailure) =>
      adviseAfterUndo({ ...failure, ...nextStepFacts }, options.stack, started);
    const outcome = await returnAndUnlock(connected, planned, { ...options, advise });
    const error = outcome.kind === 'stopped' ? outcome.error : undefined;
    return { outcome, error, release: planned.release, ...nextStepFacts };
  } catch (error) {
    if (!isExpected(error)) throw error;
    return { error, ...nextStepFacts };
  }
}
