import { diagnoseCluster } from '../../cluster/diagnosis/diagnose.ts';
import type { DiagnosedService } from '../../cluster/diagnosis/facts.ts';
import { type ClusterFinding, findExplainingFinding, SYMPTOM } from '../../cluster/diagnosis/finding.ts';
import { listStackFailures, type StackFailure } from '../../cluster/services/failed-releases.ts';
import type { ServiceOverview, ServicesOverview } from '../services/services-overview.ts';
import type { ClusterSituation } from '../situation.ts';

/**
 * Converts a service in trouble to the input of the cluster's diagnosis. Services whose label turns notifications off
 * are left out, and so are cron jobs, whose runs have their own view.
 */
function toDiagnosedService({ name, cause, why, since, isWatched }: ServiceOverview): readonly DiagnosedService[] {
  return isWatched && cause !== undefined && why !== undefined ? [{ name, cause, why, since }] : [];
}

/** Diagnoses the cluster as the operator has just seen it. The controller runs the same diagnosis for the mails. */
export function diagnoseSituation(
  { cluster, plan, status, passError, stacks = [] }: ClusterSituation,
  services: ServicesOverview,
): readonly ClusterFinding[] {
  const troubled = services.list.flatMap(toDiagnosedService);
  // A release that explains a service's first outage also explains its relapse, although the views show a new outage.
  const firstSeen = new Map(cluster.records.watch?.services.map(({ name, since }) => [name, since]));
  const sinceFirstOutage = troubled.map((one) => ({ ...one, since: firstSeen.get(one.name) ?? one.since }));
  const isCurrent = (failure: StackFailure) =>
    failure.services.length > 0 || services.failedDeployments?.some(({ stack }) => stack === failure.stack);
  return diagnoseCluster({
    cluster,
    held: plan.held,
    services: troubled,
    failedReleases: listStackFailures(stacks, sinceFirstOutage, cluster.now).filter(isCurrent),
    scaledToZero: services.scaledToZero,
    lost: status?.machines?.lost ?? [],
    failedBoots: status?.failedBoots,
    silentSince: status?.silentSince,
    lastPassAt: status?.at,
    passError,
  });
}

/**
 * Sets `explainedBy` on each service that fails because of another diagnosed problem, such as a dead machine. `status`
 * and the dashboard then don't advise the user to examine the service itself, which would be misleading.
 */
export function withoutMisleadingAdvice(
  services: ServicesOverview,
  findings: readonly ClusterFinding[],
): ServicesOverview {
  const causes = findings.filter(({ kind }) => kind !== 'service-down');
  const list = services.list.map((service) => {
    const cause = findExplainingFinding(causes, SYMPTOM.service(service.name));
    return cause === undefined ? service : { ...service, explainedBy: cause.kind };
  });
  const failedDeployments = services.failedDeployments?.map((failed) => {
    const finding = causes.find(({ kind, subject }) => kind === 'release-failed' && subject === failed.stack);
    const remedy = finding?.symptoms.length ? finding.nextStep.command : undefined;
    return { ...failed, next: remedy ?? failed.next };
  });
  return { ...services, list, ...(failedDeployments && { failedDeployments }) };
}

/**
 * Selects the diagnosed problems (findings) for the top of `status` and of `doctor`. A service's own failure is
 * left out, because the service's row shows it.
 */
export function selectHeadlineFindings(findings: readonly ClusterFinding[]): readonly ClusterFinding[] {
  return findings.filter(({ kind }) => kind !== 'service-down');
}
