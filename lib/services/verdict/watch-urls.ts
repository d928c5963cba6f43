/**
 * Checks a stack's URLs while the command still waits for its tasks. A new task gets requests as soon as it is healthy,
 * but Swarm watches it for 15 s more, and a worker may take minutes to stop. Visitors would get errors all that time.
 */
import { sleepUntilAborted } from '../../base/clock.ts';
import { shortList } from '../../base/text/few.ts';
import { type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import type { WorkingPages } from '../../cluster/addresses/working-pages.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { shortName } from '../docker/service-spec.ts';
import type { StackReading, UrlWatch } from '../follow/follow-stack.ts';
import { isLeftOver } from '../follow/progress.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import { resultOrError, SIDE_WORK_MS } from '../model/side-work.ts';
import { listWrittenServiceChanges, type StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import type { ReleasedChange } from '../release/release.ts';
import { isEvidentWorker } from '../rules/requests/servers.ts';
import { findStandingRelease, numberReleases } from '../swarm/history.ts';
import { hasCheck, staysUp } from '../swarm/specs/check-settings.ts';
import type { ServiceState, TaskState } from '../swarm/stack-state.ts';
import { createSiteChecker } from './ask-sites.ts';
import { checkUrlsAtBalancer } from './check-urls.ts';
import { ERRORS_MS, hasAppError } from './follow-addresses.ts';

const CHECK_MS = SECOND;
/** Swarm stops sending new connections to an old task within this time, however long the task then takes to end. */
const HANDOVER_MS = 4 * SECOND;

function findPlannedSpec(plan: StackPlan, name: string) {
  const written = listWrittenServiceChanges(plan).find(({ spec }) => spec?.Name === name)?.spec;
  return written ?? plan.before.services.find(({ Spec }) => Spec.Name === name)?.Spec ?? {};
}

/** Selects the services on which the answer at a URL may depend: all that keep running, except background workers. */
export function selectServers(plan: StackPlan, services: readonly ServiceState[]): readonly ServiceState[] {
  return services.filter(({ name, desired }) => {
    const spec = findPlannedSpec(plan, name);
    return desired > 0 && staysUp(spec) && !isEvidentWorker(shortName(name, plan.stack), spec);
  });
}

/**
 * Whether a service's errors may only mean that another service of this release is not ready yet. That is a migration
 * that still runs, or a server with a disk or without a health check, such as a database that still creates its files.
 * @param name the full name of the service that answers with errors
 */
export function mayWaitForOthers(
  name: string,
  plan: StackPlan,
  { stack, since }: Pick<StackReading, 'stack' | 'since'>,
): boolean {
  const isUnfinished = ({ wanted, createdAt, state }: TaskState) =>
    wanted && createdAt >= since && state !== 'complete';
  if (stack.some(({ runsOnce, mode, tasks }) => (runsOnce || mode === 'job') && tasks.some(isUnfinished))) return true;

  // The services of an interrupted release may still be starting, although this command has not started them.
  const followsUnfinished = findStandingRelease(numberReleases(plan.before.kept))?.verdict === 'unknown';
  return selectServers(plan, stack).some((other) => {
    if (other.name === name) return false;
    const hasStarted = followsUnfinished || other.tasks.some(({ wanted, createdAt }) => wanted && createdAt >= since);
    const image = plan.evidence?.images.get(shortName(other.name, plan.stack));
    return hasStarted && (other.disks !== undefined || !hasCheck(findPlannedSpec(plan, other.name), image));
  });
}

export const runsOnlyNewTasks = ({ running, desired, tasks }: ServiceState): boolean =>
  running >= desired && !tasks.some(isLeftOver);

export class EarlyUrlWatch implements UrlWatch {
  /** The results of the last check, once a URL has answered with errors for too long. */
  broken: readonly FollowedAddress[] | undefined;
  readonly #deployment: DeployContext;
  readonly #change: ReleasedChange;
  readonly #workingPages: WorkingPages | undefined;
  /** Since when all servers have run only their new tasks. */
  #readySince: Timestamp | undefined;
  /** True once the URLs have answered from the new tasks, so that only the final check is left. */
  #hasAnswered = false;

  constructor(deployment: DeployContext, change: ReleasedChange, workingPages: WorkingPages | undefined) {
    this.#deployment = deployment;
    this.#change = change;
    this.#workingPages = workingPages;
  }

  async check(reading: StackReading, all: readonly AddressedService[]): Promise<'broken' | Milliseconds> {
    const { plan, changed, urlsBefore } = this.#change;
    const { visitorErrors } = this.#deployment;
    const awaited = reading.all.map(({ service }) => service);
    const servers = selectServers(plan, awaited);
    const ofServers = all.filter(({ id }) => servers.some((one) => one.id === id));
    const visited = ofServers.filter(({ name }) => visitorErrors.hadVisitors(name));
    const returning = this.#listReturningServers(servers);
    // A rollback also reports the return of a site that was down before the command.
    const addressed = returning.length > 0 ? ofServers : visited;
    if (!changed || addressed.length === 0) return Infinity;

    if (!servers.every(runsOnlyNewTasks)) {
      [this.#readySince, this.#hasAnswered] = [undefined, false];
      // While old tasks still run, the checks of the URLs can't fail the release. They only measure for how long
      // visitors get errors.
      const mayBeDown = visitorErrors.isOngoing || servers.some(({ running }) => running === 0);
      if (mayBeDown) await this.#checkUrls(visited);
      return Infinity;
    }
    if (this.#hasAnswered) return Infinity;

    this.#readySince ??= reading.now;
    const hasOldTask = servers.some(({ tasks }) => tasks.some(({ wanted, state }) => !wanted && state === 'running'));
    // An old task answers on the proxy's open connections until it ends, so the errors may be those of a broken version
    // that this release replaces.
    const blamesNewTasks = (name: string) => !hasOldTask || urlsBefore?.get(name) === 'works';
    const judged = visited
      .map(({ name }) => name)
      .filter((name) => blamesNewTasks(name) && !mayWaitForOthers(name, plan, reading));
    const addresses = await this.#checkWhileFailing(addressed, judged);
    if (this.broken !== undefined) return 'broken';
    const readyFor = reading.now - this.#readySince;
    const isHandedOver = !hasOldTask || readyFor >= HANDOVER_MS;
    this.#hasAnswered = isHandedOver && addresses.every(({ answers }) => answers);
    if (this.#hasAnswered) this.#tellReturn(returning, addresses);
    return isHandedOver ? Infinity : CHECK_MS;
  }

  /** Names the servers that `everswarm rollback` changes. An automatic rollback has a report of its own. */
  #listReturningServers(servers: readonly ServiceState[]): readonly string[] {
    const { about } = this.#deployment;
    if (about?.from === undefined || about.command === 'undo') return [];
    return listWrittenServiceChanges(this.#change.plan)
      .flatMap(({ spec }) => spec?.Name ?? [])
      .filter((written) => servers.some(({ name }) => name === written));
  }

  /** Tells the person that visitors get the old pages again, because the rollback still watches the tasks for a while. */
  #tellReturn(returning: readonly string[], addresses: readonly FollowedAddress[]): void {
    const seen = addresses.filter(({ isChecked, isVisited, urls }) => (isChecked || isVisited) && urls.length > 0);
    const back = seen.filter(({ service }) => returning.includes(service));
    if (back.length === 0) return;
    const names = shortList(back.map(({ service }) => shortName(service, this.#change.plan.stack)));
    const urls = shortList(back.flatMap(({ urls }) => urls.slice(0, 1)));
    this.#deployment.person.tell(`The previous version of ${names} is back at ${urls}. Checking that it stays up.`);
  }

  /** Checks the URLs again and again, as long as one of the `judged` services answers each check with an error. */
  async #checkWhileFailing(addressed: readonly AddressedService[], judged: readonly string[]) {
    const { clock, person } = this.#deployment;
    const signal = person.interruption();
    const began = clock.monotonic();
    let failing = judged;
    for (;;) {
      const addresses = await this.#checkUrls(addressed);
      const before = failing;
      failing = addresses.filter((one) => hasAppError(one) && before.includes(one.service)).map((one) => one.service);
      if (failing.length === 0 || signal.aborted) return addresses;
      if (clock.monotonic() - began >= ERRORS_MS) {
        this.broken = addresses;
        return addresses;
      }
      await sleepUntilAborted(clock, CHECK_MS, signal);
    }
  }

  async #checkUrls(services: readonly AddressedService[]): Promise<readonly FollowedAddress[]> {
    const urls = { services, ingress: this.#change.ingress, workingPages: this.#workingPages };
    return await checkAndNoteUrls(this.#deployment, urls);
  }
}

interface CheckedUrls extends Pick<ReleasedChange, 'ingress'> {
  readonly services: readonly AddressedService[];
  readonly workingPages: WorkingPages | undefined;
}

/** Checks URLs once, and notes whether visitors get errors. If the check itself fails, the list of results is empty. */
export async function checkAndNoteUrls(
  deployment: DeployContext,
  { services, ingress, workingPages }: CheckedUrls,
): Promise<readonly FollowedAddress[]> {
  const { clock, operator, visitorErrors } = deployment;
  if (services.length === 0) return [];
  const check = async (): Promise<readonly FollowedAddress[]> => {
    if (ingress === undefined)
      return [...(await createSiteChecker(operator, services, { since: Infinity, workingPages })()).values()];
    const checks = await checkUrlsAtBalancer(deployment, { ingress: ingress.deployment, services, workingPages });
    return checks.map(({ result }) => result);
  };
  const addresses = await resultOrError(clock, check, SIDE_WORK_MS);
  if (addresses instanceof Error) return [];
  visitorErrors.note(addresses, clock.monotonic());
  return addresses;
}
