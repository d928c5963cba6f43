import { defaultUpdate } from '../groups/update-policy.ts';
import type { Allocation, AmiChoice, Amount, FlavorName, UpdatePolicy } from '../spec.ts';
import { UPDATE_FIELDS } from './fields.ts';
import type { SpecPath, SpecProblems } from './problems.ts';
import { readFields } from './read-fields.ts';

interface GroupFields {
  readonly allocation: Allocation | undefined;
  readonly ami: AmiChoice | undefined;
  readonly flavor: FlavorName | undefined;
}

/** Reads a group's update policy and fills in its defaults. Fields of `group` are `undefined` if they were refused. */
export function readUpdate(
  value: Record<string, unknown>,
  { allocation, ami, flavor }: GroupFields,
  path: SpecPath,
  problems: SpecProblems,
): UpdatePolicy | undefined {
  const before = problems.all.length;
  const declared = readFields(UPDATE_FIELDS, [], value, path, problems);
  // The update policy's defaults and limits depend on the group's `allocation` and `ami`, so it can't be read if they
  // are invalid. Their problems are reported already.
  if (problems.all.length > before || allocation === undefined || ami === undefined) return undefined;
  const policy = { ...defaultUpdate(allocation.kind, ami.source.kind), ...declared };
  if (ami.source.kind === 'id' && policy.refresh !== 'never') {
    const found = 'is not possible with an AMI id: only a parameter can name a newer image';
    problems.add([...path, 'refresh'], policy.refresh, found, 'never, or `ami: { parameter: /path, docker: … }`');
  }
  if (policy.outage === 'window' && flavor !== undefined && flavor !== 'swarm-manager') {
    const found = `is only for managers, and this group's flavor is ${flavor}`;
    problems.add([...path, 'outage'], policy.outage, found, 'never, or no `outage`');
  }
  if (allocation.kind === 'logicalIds') checkLogicalIds(policy, path, problems);
  else checkSized(policy, path, problems);
  return problems.all.length === before ? policy : undefined;
}

function checkLogicalIds({ maxUnavailable, maxSurge }: UpdatePolicy, path: SpecPath, problems: SpecProblems): void {
  if (maxSurge.kind !== 'count' || maxSurge.count !== 0) {
    const found = 'is not possible with logical IDs: an address has only one machine at a time';
    problems.add([...path, 'maxSurge'], toDeclaredAmount(maxSurge), found, '0');
  }
  if (maxUnavailable.kind !== 'count' || maxUnavailable.count !== 1) {
    const found = 'is not possible with logical IDs: their machines are replaced one at a time';
    problems.add([...path, 'maxUnavailable'], toDeclaredAmount(maxUnavailable), found, '1');
  }
}

function checkSized({ maxUnavailable, maxSurge }: UpdatePolicy, path: SpecPath, problems: SpecProblems): void {
  if (!isZero(maxUnavailable) || !isZero(maxSurge)) return;
  const found = 'has `maxUnavailable` and `maxSurge` both 0, so no machine could be replaced';
  problems.add(path, undefined, found, 'at least 1 or 1% for one of them');
}

function isZero(amount: Amount): boolean {
  return (amount.kind === 'count' ? amount.count : amount.percent) === 0;
}

/** Converts an amount back to its form in `swarm.yaml`: a number, or a percentage such as `25%`. */
function toDeclaredAmount(amount: Amount): number | string {
  return amount.kind === 'count' ? amount.count : `${amount.percent}%`;
}
