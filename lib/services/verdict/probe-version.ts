import type { Timestamp } from '../../base/time.ts';
import type { WorkingPages } from '../../cluster/addresses/working-pages.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { loadSpecAndRecords } from '../../operate/situation.ts';
import { replicasOf } from '../docker/spec-parts.ts';
import { ElectionHealth } from '../follow/election-health.ts';
import { UnhealthyEnds } from '../follow/ends/unhealthy-ends.ts';
import { readStack } from '../follow/follow-stack.ts';
import { OUTAGE_MS } from '../follow/outage.ts';
import { judgeServiceProgress, listFailedTasks } from '../follow/progress.ts';
import { RECENT_CRASH_MS, Uptimes } from '../follow/uptime.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { RequestPage } from '../model/page.ts';
import { resultOrError } from '../model/side-work.ts';
import type { DeployContext } from '../model/tools.ts';
import type { ProbeVersion } from '../plan/record/settle.ts';
import type { ServiceState } from '../swarm/stack-state.ts';
import { createSiteChecker } from './ask-sites.ts';
import { checkUrlsAtBalancer } from './check-urls.ts';
import { isAddressSettled } from './follow-addresses.ts';

/**
 * Checks once whether the running version works, which it does if `deploy` would exit with 0 at this moment. Without an
 * answer, the verdict is `unknown`.
 */
export const probeVersion: ProbeVersion = async (deployment, { stack, specs, hasFailed, timeout, workingPages }) => {
  const read = await readStack(deployment.session, stack);
  if (read === undefined) return 'unknown';
  const now = read.at;
  const names = specs.flatMap((spec) => (replicasOf(spec) === 0 ? [] : [spec.Name]));
  const health = new ElectionHealth(deployment);
  const listed = read.services.filter(({ name }) => names.includes(name));
  const services = await Promise.all(listed.map((service) => health.correct(service, { since: now, now })));
  if (services.length < names.length || !services.every((one) => hasStayedUp(one, now))) return 'unknown';
  if (hasFailed && services.some((one) => hasCrashedLately(one, now))) return 'unknown';
  const ends = new UnhealthyEnds(deployment);
  const stopped = await Promise.all(services.map((service) => ends.find(service, { since: now, now })));
  if (stopped.some((task) => task !== undefined)) return 'unknown';

  const addressed = read.addressed.filter(({ id }) => services.some((one) => one.id === id));
  if (addressed.length === 0) return 'served';
  const addresses = await resultOrError(
    deployment.clock,
    () => checkUrlsOnce(deployment, addressed, workingPages),
    timeout,
  );
  if (addresses instanceof Error) return 'unknown';
  if (addresses.every((one) => isAddressSettled(one) && (one.isChecked || one.isVisited || !hasFailed)))
    return 'served';
  const mayBeStarting = services.some(({ tasks }) => tasks.some(({ createdAt }) => now - createdAt < OUTAGE_MS));
  return !mayBeStarting && addresses.some(({ errorStatus }) => errorStatus !== undefined) ? 'failed' : 'unknown';
};

function hasStayedUp(service: ServiceState, now: Timestamp): boolean {
  if (service.mode === 'replicated' && service.desired === 0) return false;
  return (
    judgeServiceProgress(service, { since: now, now }).kind === 'running' && new Uptimes().missing(service, now) === 0
  );
}

function hasCrashedLately(service: ServiceState, now: Timestamp): boolean {
  return listFailedTasks(service, 0).some(
    ({ isOutdated, changedAt }) => !isOutdated && now - changedAt < RECENT_CRASH_MS,
  );
}

async function checkUrlsOnce(
  deployment: DeployContext,
  services: readonly AddressedService[],
  workingPages: WorkingPages | undefined,
): Promise<readonly FollowedAddress[]> {
  const { operator } = deployment;
  // Requests a page, but treats a wrong TLS certificate as no response, so that the load balancer's health checks
  // decide. A certificate says nothing about whether the app's version works.
  const requestPage: RequestPage = async (page) => {
    const answer = await deployment.requestPage(page);
    return answer !== undefined && 'refused' in answer ? undefined : answer;
  };
  const { ingress } = (await loadSpecAndRecords(operator)).committed.deployment;
  if (ingress === undefined)
    return [...(await createSiteChecker(operator, services, { since: Infinity, workingPages })()).values()];
  const checks = await checkUrlsAtBalancer({ ...deployment, requestPage }, { ingress, services, workingPages });
  return checks.map(({ result }) => result);
}
