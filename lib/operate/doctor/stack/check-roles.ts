import type { EventRecord } from '../../../aws/store/events.ts';
import { shortList } from '../../../base/text/few.ts';
import { hasQuorum } from '../../../cluster/cluster.ts';
import { machineAt } from '../../../cluster/groups/logical-ids.ts';
import { isManagerNode } from '../../../cluster/swarm/promoted-workers.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

/**
 * Reports nodes whose Swarm role (manager or worker) differs from `swarm.yaml`, and workers that were managers before.
 */
export function checkRoles({ cluster, log }: DoctorFacts): CheckResult {
  if (!hasQuorum(cluster)) {
    return { check: 'roles', said: 'the managers have not listed the nodes', looked: false, findings: [] };
  }
  const promotedIds = new Set(log.filter(showsPromotion).map(({ subject }) => subject));
  const promoted = cluster.machines
    .filter(({ group }) => group.spec.flavor === 'swarm-worker')
    .map(({ instance: { id } }) => ({ id, nodes: cluster.nodesOn(id) }))
    .filter(
      ({ id, nodes }) => promotedIds.has(id) || nodes.some((node) => promotedIds.has(node.id) || isManagerNode(node)),
    );
  const demoted = cluster.managers.flatMap(({ logicalId, health }) =>
    health.kind === 'demoted' ? [machineAt(cluster, logicalId)?.id ?? logicalId] : [],
  );
  const finding = (severity: Finding['severity'], what: string, remedy: string, ids: readonly string[]) =>
    ids.length === 0 ? [] : [{ check: 'roles' as const, severity, what: `${what}: ${shortList(ids)}`, remedy }];
  return {
    check: 'roles',
    said: 'every node has its declared role',
    looked: true,
    findings: [
      ...finding(
        'warning',
        'declared as a worker, but somebody promoted it to manager',
        'As a manager, the machine could read every secret. Replace it with `everswarm machine replace`. ' +
          'See `everswarm docs held-promoted-worker`.',
        promoted.map(({ id }) => id),
      ),
      ...finding(
        'warning',
        'declared as a manager, but its node is a worker',
        'The controller promotes it again.',
        demoted,
      ),
    ],
  };
}

/**
 * True if an event shows that somebody promoted a worker to a manager: the controller has demoted the node, or has
 * reported that the worker still has a manager's vote.
 */
function showsPromotion({ name }: EventRecord): boolean {
  return name === 'demoteNode' || name === 'promoted-worker';
}
