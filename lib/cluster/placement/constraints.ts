import { architectureOf } from '../../spec/groups/instance-type.ts';
import type { GroupSpec } from '../../spec/spec.ts';
import type { Machine } from '../machine.ts';
import type { SwarmNode } from '../seen/observation.ts';

/** What is known of a machine, by the keys of placement constraints. A key with `undefined` is unknown until it runs. */
export type MachineFacts = ReadonlyMap<string, string | undefined>;

export function describeMachineFacts(
  { group, instance }: Pick<Machine, 'group' | 'instance'>,
  node: Pick<SwarmNode, 'id' | 'hostname' | 'role'>,
): MachineFacts {
  return new Map([
    ['node.id', node.id],
    ['node.hostname', node.hostname],
    ['node.role', node.role],
    ['node.labels.zone', instance.zone],
    ...listDeclaredFacts(group.spec),
  ]);
}

/** The facts of the next machine that the group launches. That machine has only the declared labels. */
export function predictMachineFacts(group: GroupSpec): MachineFacts {
  return new Map([
    ['node.labels.zone', undefined],
    ['node.role', 'worker'],
    ...listDeclaredFacts(group),
    [OTHER_LABELS, ''],
  ]);
}

const OTHER_LABELS = 'other labels';
const LABEL = /^(node|engine)\.labels\./;

function listDeclaredFacts({ labels, instanceType }: GroupSpec): readonly [string, string][] {
  return [
    ['node.platform.os', 'linux'],
    ['node.platform.arch', architectureOf(instanceType) === 'arm64' ? 'aarch64' : 'x86_64'],
    ...Object.entries(labels).flatMap(([name, value]): [string, string][] => [
      [`node.labels.${name}`, value],
      [`engine.labels.${name}`, value],
    ]),
  ];
}

/** The facts of a node whose attributes a manager has listed. A label that the list lacks is empty. */
export function toMachineFacts(attributes: Readonly<Record<string, string>>): MachineFacts {
  return new Map([...Object.entries(attributes), [OTHER_LABELS, '']]);
}

/** True if the machine surely meets all constraints. A label that only a person has set may be unknown. */
export function certainlyMeetsConstraints(constraints: readonly string[], facts: MachineFacts): boolean {
  return constraints.every((constraint) => judgeConstraint(constraint, facts) === true);
}

/** True unless a constraint surely excludes the machine. */
export function mayMeetConstraints(constraints: readonly string[], facts: MachineFacts): boolean {
  return constraints.every((constraint) => judgeConstraint(constraint, facts) !== false);
}

/**
 * Swarm compares values without regard to case. Source: moby/swarmkit, `manager/constraint/constraint.go`.
 * @returns `undefined` if the facts don't tell, or if the constraint names a range of IP addresses
 */
function judgeConstraint(constraint: string, facts: MachineFacts): boolean | undefined {
  const [, key = '', operator, expected = ''] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(constraint) ?? [];
  const isOtherLabel = LABEL.test(key) && !facts.has(key);
  const value = facts.get(isOtherLabel ? OTHER_LABELS : key);
  if (operator === undefined || value === undefined) return undefined;
  if (key === 'node.ip' && operator === '==' && expected.includes('/')) return undefined;
  return (value.toLowerCase() === expected.toLowerCase()) === (operator === '==');
}
