import type { ClusterSpec } from '../spec.ts';
import { declaredLogicalIds, hasSwarm, managerGroup } from './groups.ts';

/**
 * The IDs of existing EBS volumes that a new cluster takes over, by the fixed IP address (logical ID) of the machine
 * that gets each volume.
 */
export type AdoptedStateVolumes = Readonly<Record<string, string>>;

/**
 * Finds the problems, as far as they show without calling AWS, in the list of existing EBS volumes that a new cluster
 * should take over (adopt).
 */
export function findAdoptionProblems(spec: ClusterSpec, adopted: AdoptedStateVolumes): readonly string[] {
  const declared = declaredLogicalIds(spec).map(({ logicalId }) => logicalId);
  const problems = Object.keys(adopted)
    .filter((name) => !declared.includes(name))
    .map((name) => `${name} is not a declared logical ID (declared are ${declared.join(', ')})`);
  const volumes = Object.values(adopted);
  if (new Set(volumes).size === volumes.length) return problems;
  return [...problems, 'a volume is given to two logical IDs, but can belong to only one'];
}

/**
 * Reports a new Swarm that takes over (adopts) existing volumes for only some of its managers. An old volume among new
 * ones would bring back a manager with outdated state, and acknowledged writes could be lost. Managers that are added
 * later have nothing to adopt.
 */
export function findPartialAdoption(spec: ClusterSpec, adopted: AdoptedStateVolumes): readonly string[] {
  if (!hasSwarm(spec)) return [];
  const { allocation } = managerGroup(spec).group;
  const managers = allocation.kind === 'logicalIds' ? allocation.logicalIds : [];
  const missing = managers.filter((logicalId) => adopted[logicalId] === undefined);
  if (missing.length === 0 || missing.length === managers.length) return [];
  return [
    `the managers ${missing.join(', ')} have no adopted volume, but others have one. ` +
      'Adopt the volumes of all managers or of none: old state next to new state can lose data',
  ];
}
