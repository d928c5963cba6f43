import { LOGICAL_ID_LABEL } from '../../../base/names.ts';
import type { Home } from '../../../cluster/disks/homes.ts';
import { parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import { certainlyMeetsConstraints, predictMachineFacts } from '../../../cluster/placement/constraints.ts';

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
