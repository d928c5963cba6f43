import type { ServiceProblem } from '../model/stack-plan.ts';
import type { RuleContext, RuleResult } from './rule.ts';

/** Merges the warnings and problems of several results into one result. */
export function mergeVerdicts(all: readonly RuleResult[]): RuleResult {
  return {
    warnings: all.flatMap(({ warnings = [] }) => warnings),
    problems: all.flatMap(({ problems = [] }) => problems),
  };
}

/**
 * Refuses a change that takes a volume's data away from a service, unless `--skip` names that volume.
 * @param accepted the result to return if `--skip` names the volume
 */
export function refusedUnlessSkipped(
  volume: string,
  { intent, tree }: RuleContext,
  accepted: RuleResult,
  { consent: when = 'To continue without that data', ...problem }: ServiceProblem & { readonly consent?: string },
): RuleResult {
  if (intent.skip.includes(volume)) return accepted;
  const consent = `${when}, add \`--skip ${volume}\` to the command`;
  // A command without Compose files, such as a rollback, prints only a problem's description (`found`) and not its
  // `remedy`, which is an edit of those files. So the hint about `--skip` is appended to the description.
  if (tree === undefined) return { problems: [{ ...problem, found: `${problem.found}. ${consent}` }] };
  return { problems: [{ ...problem, remedy: `${problem.remedy}. ${consent}` }] };
}

/**
 * A warning about possible data loss, as `deploy` and `doctor` print it: what is wrong, and what to do. Neither part
 * ends with a full stop.
 */
export interface DataAdvice {
  readonly what: string;
  readonly remedy: string;
}

export function adviceToWarning({ what, remedy }: DataAdvice): RuleResult {
  return { warnings: [`${what}. ${remedy}`] };
}
