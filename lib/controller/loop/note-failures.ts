import { shortList } from '../../base/text/few.ts';
import { printableLine } from '../../base/text/printable.ts';
import { type Cluster, hasQuorum } from '../../cluster/cluster.ts';
import type { ActionFailure } from '../../cluster/input.ts';
import { LIMITS } from '../../cluster/limits.ts';
import type { Action } from '../plan/action.ts';
import type { FailedOutcome } from '../plan/action-outcome.ts';
import { actionInWords, namesOf, subjectOf } from '../plan/action-table.ts';
import { attemptsOf, hasOwnBackoff, isFailureOf } from '../plan/failing-actions.ts';
import type { PassResult } from './pass.ts';

/** An action keeps failing after this many milliseconds without a success. */
const LASTING_AFTER: Readonly<Record<FailedOutcome['retry'], number>> = { backoff: 30_000, soon: 180_000 };
/** A failure must outlast the longest pause between two attempts. */
const REMEMBERED = LIMITS.restartAgain + 120_000;
/** The action was not tried. A boot has its own time limit. */
const UNTRIED: ReadonlySet<string> = new Set(['Outdated', 'BootNotFinished']);
const LONGEST_CAUSE = 400;

/** The actions whose last attempt has failed, after a pass. `../plan/failing-actions.ts` draws the consequences. */
export function noteFailures(
  { cluster, performed }: Pick<PassResult, 'cluster' | 'performed'>,
  at: number,
): readonly ActionFailure[] {
  let failures = cluster.input.lastFailures?.filter((failure) => at - failure.at < REMEMBERED) ?? [];
  for (const { action, outcome } of performed) {
    if (!outcome.ok && UNTRIED.has(outcome.code)) continue;
    const earlier = failures.find((failure) => isFailureOf(action, failure));
    failures = failures.filter((failure) => failure !== earlier);
    if (outcome.ok || hasOwnBackoff(action)) continue;
    // A disk may be busy for long, and its wait has its own time limit.
    if (outcome.retry === 'soon' && attemptsOf(action).length > 0) continue;
    const since = earlier?.since ?? at;
    const isLasting = earlier?.isLasting === true || at - since >= LASTING_AFTER[outcome.retry];
    failures.push({ ...describeFailure(cluster, action, outcome), since, at, isLasting });
  }
  return failures;
}

function describeFailure(
  cluster: Cluster,
  action: Action,
  { code, message }: FailedOutcome,
): Omit<ActionFailure, 'since' | 'at' | 'isLasting'> {
  const instanceIds = machinesOf(cluster, action);
  const machines = instanceIds.length === 0 ? '' : ` (${shortList(instanceIds)})`;
  const cause = printableLine(`${code}: ${message}`).slice(0, LONGEST_CAUSE).toWellFormed();
  const reason = `the controller keeps failing to ${actionInWords(action)}${machines}: ${cause}`;
  return { kind: action.kind, subject: subjectOf(action), instanceIds, reason };
}

function machinesOf(cluster: Cluster, action: Action): readonly string[] {
  const byNode = hasQuorum(cluster) ? cluster.swarm.machines : undefined;
  return namesOf(action)
    .map((name) => byNode?.get(name) ?? name)
    .filter((id, index, all) => cluster.instancesById.has(id) && all.indexOf(id) === index)
    .slice(0, LIMITS.batch);
}
