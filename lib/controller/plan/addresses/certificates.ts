import { findExpiringCertificates } from '../../../cluster/addresses/sites.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { Held } from '../action.ts';

/**
 * Reports the certificates of sites that are about to expire. These reports are only in the status and not in a plan,
 * because the cluster still counts as healthy.
 */
export function findCertificateHolds(cluster: Cluster): readonly Held[] {
  return findExpiringCertificates(cluster).map(({ host, why }) => {
    const reason = `${why}; see "everswarm docs held-certificate"`;
    return { rule: 'certificate', subject: host, reason, until: undefined };
  });
}
