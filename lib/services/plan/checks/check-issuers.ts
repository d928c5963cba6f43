import { listSitePorts } from '../../../cluster/addresses/sites.ts';
import { outsidePorts } from '../../../spec/flavors/outside-ports.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { CertificateIssuer } from '../../compose/results.ts';

/** The ports at which a certificate authority validates a domain. */
const ACME_PORTS = [80, 443];

/**
 * Corrects the warnings about proxies that get their own certificates, because only swarm.yaml tells whether a
 * certificate authority can reach them.
 */
export function correctIssuerWarnings(
  warnings: readonly string[],
  issuers: readonly CertificateIssuer[],
  cluster: ClusterSpec | undefined,
): readonly string[] {
  const isReached = (cluster === undefined ? [] : outsidePorts(cluster)).some(
    ({ protocol, from, to, source }) =>
      protocol === 'tcp' && source === '0.0.0.0/0' && ACME_PORTS.some((port) => from <= port && port <= to),
  );
  if (isReached) return warnings.filter((text) => !issuers.some(({ warning }) => warning === text));
  const describeClosedPorts = (name: string): string =>
    `${name} gets certificates by itself, but the cluster's ports 80 and 443 are closed to the internet. ` +
    'Open them with a flavor (`everswarm docs one-machine`)';
  const direct = issuers.filter(({ isDirect }) => isDirect);
  return [
    ...warnings,
    ...direct.map(({ name, warning }) => (cluster?.ingress === undefined ? describeClosedPorts(name) : warning)),
  ];
}

/**
 * Returns a note for each proxy in the Compose files that would get its own certificates, if the cluster has its own
 * proxy. The note names the label that the project lacks.
 */
export function listOwnProxyNotes(issuers: readonly CertificateIssuer[], cluster: ClusterSpec): readonly string[] {
  return listSitePorts(cluster).length === 0 ? [] : issuers.flatMap(({ note }) => note ?? []);
}
