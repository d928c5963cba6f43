import { shortList } from '../../../base/text/few.ts';
import { describeReadingChoice } from '../../compose/variables/env-reading.ts';
import type { PlanFindings } from '../findings.ts';
import { listDataDiskMounts } from '../inventory/describe-service.ts';
import type { PlannedState } from './planned-state.ts';

/**
 * Refuses a plan if `env_file`s can be parsed in two ways, and no service or stored record says which way the stack
 * used before. A database keeps the password of its first start, so its variables must be parsed as they were then.
 */
export function checkVariables({ stack, results, before, planned, owned }: PlannedState): PlanFindings {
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
