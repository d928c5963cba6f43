import type { ServiceSpec } from '../../docker/service-spec.ts';
import { admittedTo, hasPrivateHost, listHostsAndPaths } from '../../swarm/specs/private-host.ts';
import type { StackVersion } from './last-access.ts';

/**
 * Returns the access key that a rollback may give a private host in the place of `key`. That is `key` itself, unless a
 * release has replaced or removed it on any service of the stack. Then it is the key that took its place, or
 * `undefined` if no single key did.
 * @param versions the stack's versions, the newest first, beginning with the services that run now
 */
export function findValidKey(key: string | undefined, versions: readonly StackVersion[]): string | undefined {
  if (key === undefined || hasKey(versions[0] ?? [], key)) return key;
  const changes = versions.slice(1).map((older, index) => ({ older, newer: versions[index] ?? [] }));
  for (const [index, { older, newer }] of changes.entries()) {
    const replacements = findReplacements(key, older, newer);
    if (replacements.length > 0) {
      // A new access key stands in for the old key only if it has replaced that key on all services. If one service
      // kept the old key, or services got different new keys, the keys were given to different people.
      const isForSamePeople = replacements.length === 1 && !hasKey(newer, key);
      return isForSamePeople ? findValidKey(replacements[0], versions.slice(0, index + 1)) : undefined;
    }
    const wasGivenAgain = hasKey(newer, key) && !hasKey(older, key);
    if (wasGivenAgain) break;
  }
  return key;
}

function hasKey(version: StackVersion, key: string): boolean {
  return version.some((spec) => admittedTo(spec).key === key);
}

/**
 * Finds the access keys that replaced `key` on its private hosts in the stack's newer version. `undefined` means "no
 * key".
 */
function findReplacements(key: string, older: StackVersion, newer: StackVersion): readonly (string | undefined)[] {
  const holders = older.filter((spec) => admittedTo(spec).key === key);
  const successors = newer.filter((spec) => hasPrivateHost(spec) && holders.some((one) => isSameHost(one, spec)));
  return [...new Set(successors.map((spec) => admittedTo(spec).key))].filter((one) => one !== key);
}

function isSameHost(one: ServiceSpec, other: ServiceSpec): boolean {
  return one.Name === other.Name || listHostsAndPaths(one).some((place) => listHostsAndPaths(other).includes(place));
}
