/** Finds AWS's error for a URL that the controller can't set up at the load balancer. */
import type { ClusterStatus } from '../../aws/store/status.ts';
import { MINUTE, type Timestamp } from '../../base/time.ts';
import type { ActionFailure } from '../../cluster/input.ts';
import { LIMITS } from '../../cluster/limits.ts';
import type { RouteSeen } from '../../cluster/seen/balancer-seen.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import type { BalancerAction } from '../../controller/plan/addresses/actions.ts';
import type { Operator } from '../operator.ts';
import type { AddressOverview } from './address-overview.ts';

/** The controller retries an action that it still needs within this time, so an older failure is out of date. */
const MAX_FAILURE_AGE = LIMITS.failingPause + 2 * MINUTE;

/** Lists the actions that have failed repeatedly and recently, except those for an earlier service of the same name. */
export function listCurrentFailures(
  status: Pick<ClusterStatus, 'failures'> | undefined,
  services: readonly AddressedService[],
  now: Timestamp,
): readonly ActionFailure[] {
  return (status?.failures ?? [])
    .filter(({ since, at, isLasting }) => (isLasting || at > since) && now - at < MAX_FAILURE_AGE)
    .filter(({ subject, at }) => !services.some(({ name, createdAt }) => name === subject && createdAt > at));
}

/** Reads the controller's current failures. They only explain a wait, so a table that doesn't answer ends no command. */
export async function readCurrentFailures(
  { store, clock }: Pick<Operator, 'store' | 'clock'>,
  services: readonly AddressedService[],
): Promise<readonly ActionFailure[]> {
  const status = await store.status().catch(() => undefined);
  return listCurrentFailures(status, services, clock.now());
}

/** If a failing action keeps this URL from opening, makes that failure the URL's reason. */
export function withRefusedChange(
  overview: AddressOverview,
  { route, port }: { readonly route: RouteSeen | undefined; readonly port: number },
  failures: readonly ActionFailure[],
): AddressOverview {
  if (overview.state !== 'opening') return overview;
  const ofKind = (kind: BalancerAction['kind']) => failures.filter((failure) => failure.kind === kind);
  const own = [...ofKind('guardAddress'), ...ofKind('openAddress')].filter(
    ({ subject }) => subject === overview.service,
  );
  // Two actions serve all services at once: one registers a manager in every target group, and the other orders the
  // rules, which must succeed before any rule is created.
  const lacksRule = route?.rule === undefined;
  const lacksTargets =
    !lacksRule && !route.targets.some((target) => target.port === port && target.state !== 'draining');
  const [failure] = [
    ...own,
    ...(lacksRule ? ofKind('orderAddresses') : []),
    ...(lacksTargets ? ofKind('registerManager') : []),
  ];
  if (failure === undefined) return overview;
  const reason = overview.hasLeak ? `${overview.reason}, because ${failure.reason}` : failure.reason;
  return { ...overview, reason, isRefused: true };
}
