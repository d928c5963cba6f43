import { LOGICAL_ID_LABEL } from '../../../base/names.ts';
import type { Home } from '../../../cluster/disks/homes.ts';
import { parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
import { architectureOf } from '../../../spec/groups/instance-type.ts';
import type { GroupSpec } from '../../../spec/spec.ts';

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

/** True if the machine surely meets all constraints. A label that only a person has set is unknown here. */
export function certainlyMeetsConstraints(constraints: readonly string[], facts: MachineFacts): boolean {
  return constraints.every((constraint) => {
    const [, key = '', operator, expected = ''] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(constraint) ?? [];
    const isOtherLabel = LABEL.test(key) && !facts.has(key);
    const value = facts.get(isOtherLabel ? OTHER_LABELS : key);
    if (operator === undefined || value === undefined) return false;
    return (value.toLowerCase() === expected.toLowerCase()) === (operator === '==');
  });
}

/**
 * Finds the first placement constraint that a disk's machine can't meet for good. The machine's replacement has another
 * hostname, and may have another node, without the labels that people have set by hand.
 */
export function findUnmetConstraint(
  constraints: readonly string[],
  { spec, zone, logicalId }: Home,
): string | undefined {
  const facts = new Map([
    ...predictMachineFacts(spec),
    ['node.id', ''],
    ['node.hostname', ''],
    ['node.ip', logicalId],
    ['node.role', spec.flavor === 'swarm-manager' ? 'manager' : 'worker'],
    ['node.labels.zone', new Map(Object.entries(spec.labels)).get('zone') ?? zone],
    [`engine.labels.${LOGICAL_ID_LABEL}`, logicalId],
  ]);
  return constraints.find(
    (constraint) => parseDiskConstraint(constraint) === undefined && !certainlyMeetsConstraints([constraint], facts),
  );
}
