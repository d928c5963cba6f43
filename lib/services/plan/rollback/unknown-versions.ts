/**
 * The warnings and refusals of a rollback that concern releases with an unknown result: no command has seen their
 * services work or fail.
 */
import { OperateError } from '../../../operate/errors.ts';
import {
  findHolderRelease,
  findSuccessorRelease,
  judgeReplacedVersion,
  type NumberedRelease,
} from '../../swarm/history.ts';
import { asksForSameServices, formatRollbackCommand, type RollbackTarget, type TargetChoice } from './target.ts';

/**
 * Finds the newest release that a rollback would skip because no command has seen whether it works. Such a release may
 * have been running well for weeks.
 */
export function findSkippedRelease({ history, holder, harmless }: RollbackTarget): NumberedRelease | undefined {
  const undone = history.filter(({ number, about }) => number >= holder.number && !about?.from && !about?.isByHand);
  return undone.find((release) => {
    const { number, about, verdict } = release;
    if (verdict !== 'unknown' || about === undefined || about.isSame || harmless.includes(about.id)) return false;
    // The user is not warned about skipping this release if the next release was made by an earlier version of
    // Everswarm, which recorded no `command`. This keeps rollbacks in old histories working as they always did.
    if (findSuccessorRelease(history, number)?.about?.command === undefined) return false;
    const later = undone.filter((one) => one.number > number);
    const isJudgedLater = later.some(
      (one) => (one === later[0] || one.verdict !== 'unknown') && asksForSameServices(one, release),
    );
    return later.length > 0 && !isJudgedLater;
  });
}

/**
 * Returns the target's release number, as `--to` takes it. What ran before the first recorded release has no record.
 */
export const targetNumberOf = ({ release, holder }: RollbackTarget): number => release?.number ?? holder.number - 1;

export function warnOfUnknownVersions(target: RollbackTarget, { stack, to }: TargetChoice): readonly string[] {
  const { history, holder, isResumed } = target;
  const isChosen = to !== undefined || isResumed;
  if (judgeReplacedVersion(history, holder) !== 'served') {
    const lead = isChosen ? '' : `${stack} has no earlier version that is known to work: `;
    return [`${lead}it is unknown whether release ${targetNumberOf(target)} has ever served`];
  }
  const skipped = isChosen ? undefined : findSkippedRelease(target);
  if (skipped === undefined || findHolderRelease(history, skipped.number) === undefined) return [];
  const { number } = skipped;
  return [`this skips release ${number}, because no command has seen it serving. \`--to ${number}\` returns to it`];
}

/**
 * Refuses `rollback --restore` if it would skip a release that may have worked, because all data that was written while
 * that release ran would be lost. The user can still do that by naming the target with `--to`.
 * @throws OperateError `NoWayBack`
 */
export function refuseOlderData(target: RollbackTarget, { stack, to }: TargetChoice, volumes: readonly string[]): void {
  const skipped = to === undefined ? findSkippedRelease(target) : undefined;
  if (skipped === undefined) return;
  const command = (number: number): string => `\`${formatRollbackCommand({ stack, to: number }, volumes)}\``;
  const { number } = skipped;
  const returnAdvice = findHolderRelease(target.history, number)
    ? ` To return to that release, run ${command(number)}.`
    : '';
  throw new OperateError(
    'NoWayBack',
    `it is unknown whether release ${number} of ${stack} has served, ` +
      `and this rollback would also lose all data that was written while that release ran`,
    `Nothing has changed.${returnAdvice} To skip it, run ${command(targetNumberOf(target))}.`,
  );
}
