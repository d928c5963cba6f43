/** Finds AWS's error for a URL that the controller can't set up at the load balancer. */
import type { ClusterStatus } from '../../aws/store/status.ts';
import { BALANCER_CHANGES } from '../../controller/plan/action-table.ts';
import type { Operator } from '../operator.ts';
import type { AddressOverview } from './address-overview.ts';

/** Describes why the controller can't change the load balancer, if it has failed at that in the last minutes. */
export function findBalancerFailure(status: Pick<ClusterStatus, 'held'> | undefined): string | undefined {
  const hold = status?.held.find(({ rule, subject }) => rule === 'side-work' && subject === BALANCER_CHANGES);
  return hold && `${hold.subject} last failed with ${hold.reason}`;
}

/** The failure only explains a wait, so a table that doesn't answer ends no command. */
export async function readBalancerFailure({ store }: Pick<Operator, 'store'>): Promise<string | undefined> {
  return findBalancerFailure(await store.status().catch(() => undefined));
}

/**
 * Adds the controller's failure to a URL that is still waiting for the controller. The URL keeps its state, because the
 * failure may be about another service.
 */
export function withBalancerFailure(overview: AddressOverview, failure: string | undefined): AddressOverview {
  if (overview.state !== 'opening' || failure === undefined) return overview;
  return { ...overview, reason: `${overview.reason}; ${failure}`, balancerFailure: failure };
}
