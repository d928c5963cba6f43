import { createHash } from 'node:crypto';
import type { GroupSpec } from '../spec.ts';

/**
 * Hashes, in 12 hex digits, the node labels that a manager sets for a group's machines in one zone: the declared labels
 * and the zone. A machine can't change its node labels, unlike its engine labels, so placement can rely on them.
 */
export function nodeLabelsHash(group: Pick<GroupSpec, 'labels'>, zone: string): string {
  return createHash('sha256').update(nodeLabelLines(group, zone).join('\n')).digest('hex').slice(0, 12);
}

/** Lists a group's node labels in a fixed order, as lines for the SSM document `node-label` (`templates/README.md`). */
export function nodeLabelLines({ labels }: Pick<GroupSpec, 'labels'>, zone: string): readonly string[] {
  const declared = Object.entries(labels)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([key, value]) => `label ${key}=${value}`);
  return Object.hasOwn(labels, ZONE) ? declared : [...declared, `default ${ZONE}=${zone}`];
}

/**
 * The name of the node label with the machine's availability zone. Docker's documentation uses the same name:
 * `--placement-pref spread=node.labels.zone`.
 */
const ZONE = 'zone';
