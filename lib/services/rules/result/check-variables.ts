import { shortList } from '../../../base/text/few.ts';
import { describeReadingChoice } from '../../compose/variables/env-reading.ts';
import { containerOf, variableOf } from '../../docker/service-spec.ts';
import type { PlanFindings } from '../findings.ts';
import { listDataDiskMounts } from '../inventory/describe-service.ts';
import type { PlannedService } from '../rule.ts';
import { decideEnvReadingAfterPlan } from '../settings/record-env-reading.ts';
import { readVariablesLabel } from '../settings/record-variables.ts';
import type { PlannedState } from './planned-state.ts';

/** Asks how to read the `env_file`s if the two readings differ, and the stack's past doesn't choose one. */
export function checkVariables(state: PlannedState): PlanFindings {
  return [...checkUnknownReading(state), ...checkFirstEnvFile(state)];
}

/**
 * A running stack without any `env_file` counts as `literal`, although no person has chosen that. Moving a variable into
 * its first such file would then add the quotes to the value.
 */
function checkFirstEnvFile(state: PlannedState): PlanFindings {
  const { stack, results, before } = state;
  const { chosen, ambiguous = [], hasSettings = false } = results.reading ?? {};
  if (chosen !== undefined || ambiguous.length === 0 || before.services.length === 0) return [];
  if (decideEnvReadingAfterPlan(state) === 'compose' || mayHaveHadEnvFile(state, ambiguous)) return [];
  const { line, place } = describeReadingChoice(hasSettings);
  const found = `gives ${stack} its first env_file, in which ${shortList(ambiguous)} can be read in two ways`;
  const remedy =
    `${line('compose')} in ${place} for the same values as with \`docker compose\`. ` +
    `To keep quotes, $ and comments in the values, use ${line('literal')}`;
  return [{ kind: 'mistakeInFiles', problem: { path: [], found, remedy } }];
}

function mayHaveHadEnvFile({ results, before, planned }: PlannedState, ambiguous: readonly string[]): boolean {
  const fileUses = (results.uses ?? []).filter(({ path }) => path[0] === 'env_file');
  // A label lists the variables and the files that a service has used.
  const recorded = before.services.flatMap(({ Spec }) => [...(readVariablesLabel(Spec)?.keys() ?? [])]);
  if (recorded.some((key) => /^\.|\/|\.env$/.test(key) || fileUses.some(({ name }) => name === key))) return true;
  // Earlier versions of Everswarm wrote no such label, but the running values show that they were read literally.
  const readers = planned.filter(({ name }) => fileUses.some(({ service }) => service === name));
  const keepsAll = ({ spec, current }: PlannedService) =>
    current !== undefined && (containerOf(spec).Env ?? []).every((one) => containerOf(current).Env?.includes(one));
  const keepsLiteralValue = ({ spec, current = {} }: PlannedService) =>
    ambiguous.some(
      (name) => /["'$#]/.test(variableOf(spec, name) ?? '') && variableOf(spec, name) === variableOf(current, name),
    );
  return readers.every(keepsAll) || readers.some(keepsLiteralValue);
}

/**
 * Refuses a plan if `env_file`s can be parsed in two ways, and no service or stored record says which way the stack
 * used before. A database keeps the password of its first start, so its variables must be parsed as they were then.
 */
function checkUnknownReading({ stack, results, before, planned, owned }: PlannedState): PlanFindings {
  const { chosen, previous, ambiguous = [], hasSettings = false } = results.reading ?? {};
  const isKnown = chosen !== undefined || before.services.length > 0 || previous !== undefined;
  if (isKnown || ambiguous.length === 0) return [];
  const mounted = new Set(planned.flatMap(({ spec }) => listDataDiskMounts(spec).map(({ volume }) => volume)));
  const volumes = [...mounted].filter((volume) => owned.withData.has(volume));
  if (volumes.length === 0) return [];
  const { line, place } = describeReadingChoice(hasSettings);
  const found =
    `can read ${shortList(ambiguous)} of an env_file in two ways, and the cluster has no record of how ${stack} was ` +
    `read when it wrote the data in ${shortList(volumes)}. The other way could give a database another password`;
  const remedy =
    `${line('compose')} in ${place} if the services got the same values as with \`docker compose\`. ` +
    `If quotes, $ and comments stayed in the values, as in all stacks of Everswarm 0.1.0, use ${line('literal')}`;
  return [{ kind: 'mistakeInFiles', problem: { path: [], found, remedy } }];
}
