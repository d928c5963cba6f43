import type { ServiceSpec } from '../../docker/service-spec.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasPrivateHost } from '../../swarm/specs/private-host.ts';
import type { ServiceCheck } from '../rule.ts';

const isPublic = (spec: ServiceSpec): boolean => hasAddress(spec) && !hasPrivateHost(spec);

/**
 * Objects to a new public URL that bypasses or breaks a password or an IP list of the project's own proxy. A service
 * that is public already only gets the warning of the Compose files, because a refusal would close nothing.
 */
export const checkBypassedProxies: ServiceCheck = ({ name, spec, current = {} }, { stack, results }) => {
  if (!isPublic(spec) || isPublic(current)) return [];
  const consent = { volume: `${stack}_${name}`, when: 'If everybody may reach it' };
  return (results.bypassedProtections ?? [])
    .filter(({ service }) => service === name)
    .map(({ found, remedy }) => ({ kind: 'bypassesProxy', problem: { path: [], found, remedy }, consent }));
};
