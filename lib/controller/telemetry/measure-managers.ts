import { METRIC, type Measurement } from '../../base/metrics.ts';
import { type Cluster, hasQuorum } from '../../cluster/cluster.ts';
import { slotOfLogicalId } from '../../cluster/groups/groups.ts';
import { countInService } from '../../cluster/groups/in-service.ts';
import { isOutageExpected } from '../../cluster/groups/only-manager.ts';
import { measureQuorumStrength } from '../../cluster/swarm/strength.ts';
import { isUnknownToLeader } from '../../cluster/swarm/swarm-view.ts';

/** Metrics about the managers. If no manager was asked in this round, they contain only what EC2 shows. */
export function measureManagers(cluster: Cluster, isWhole: boolean): readonly Measurement[] {
  const declaredManagers = { metric: METRIC.declaredManagers, value: cluster.managerIds.declared.size };
  if (cluster.observation.isPartial) return [declaredManagers];
  const { quorum } = cluster;
  if (quorum.kind === 'unknown') return [declaredManagers, { metric: METRIC.silentManagers, value: quorum.silent }];
  if (isOutageExpected(cluster) && !hasQuorum(cluster)) return [declaredManagers];
  const healthy = countHealthyManagers(cluster);
  const margin = computeQuorumMargin(cluster);
  const voters = hasQuorum(cluster) ? cluster.swarm.voters.length : 0;
  const needsMargin = declaredManagers.value >= 3 && (voters >= 3 || hasHadThreeManagers(cluster));
  const isAtRisk = margin !== undefined && margin <= 0 && needsMargin;
  const measurements: Measurement[] = [declaredManagers];
  if (healthy !== undefined) measurements.push({ metric: METRIC.healthyManagers, value: healthy });
  if (margin === undefined) return measurements;
  measurements.push({ metric: METRIC.quorumMargin, value: margin });
  if (isAtRisk || !isWhole) measurements.push({ metric: METRIC.quorumAtRisk, value: Number(isAtRisk) });
  return measurements;
}

/** True if three managers have worked at some time. False while further managers are still joining a single one. */
function hasHadThreeManagers({ managerIds, records }: Cluster): boolean {
  const worked = [...managerIds.declared].filter((logicalId) => {
    const record = records.launches.get(slotOfLogicalId(logicalId));
    return record !== undefined && (record.confirmedAt !== undefined || record.generation > record.failures + 1);
  });
  return worked.length >= 3;
}

/**
 * Counts the healthy managers, unless no machine was asked in this round, or a new leader hasn't heard from all
 * managers.
 */
function countHealthyManagers(cluster: Cluster): number | undefined {
  const { observation, swarm, groups } = cluster;
  if (observation.probes === undefined) return undefined;
  if (swarm.kind === 'quorum' && swarm.voters.some(isUnknownToLeader)) return undefined;
  return groups
    .filter(({ spec }) => spec.flavor === 'swarm-manager')
    .reduce((sum, group) => sum + countInService(cluster, group), 0);
}

/**
 * How many more managers may fail before the quorum is lost. `undefined` if that is unknown, or no Swarm exists yet.
 */
function computeQuorumMargin(cluster: Cluster): number | undefined {
  const { quorum } = cluster;
  switch (quorum.kind) {
    case 'proven':
      return quorum.view.leader === undefined ? undefined : measureQuorumStrength(cluster, quorum.view).margin;
    case 'lost':
      return -quorum.missing;
    case 'unknown':
    case 'notJudged':
      return undefined;
  }
}
