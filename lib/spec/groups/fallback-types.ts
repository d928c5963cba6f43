import type { SpecPath, SpecProblems } from '../read/problems.ts';
import type { GroupSpec } from '../spec.ts';
import { architectureOf, deriveMemoryFromTypeName, isNitro } from './instance-type.ts';

export type GroupTypes = Pick<GroupSpec, 'instanceType' | 'fallbackTypes'>;

/**
 * The instance types to try after `instanceType`, each once. The declared list may contain `instanceType` itself,
 * because groups can share a list.
 */
export function fallbackTypesOf({ instanceType, fallbackTypes }: GroupTypes): readonly string[] {
  return [...new Set(fallbackTypes)].filter((type) => type !== instanceType);
}

/**
 * Chooses the instance types to try when EC2 lacks a group's usual type. The machine may be launched with an earlier
 * configuration of the group (`former`), as in a paused rollout. Changing `fallbackTypes` replaces no machine, so the
 * list in the `newest` configuration also applies to that machine, wherever it fits the earlier instance type.
 */
export function chooseFallbackInstanceTypes(former: GroupTypes, newest: GroupTypes): readonly string[] {
  if (former.instanceType === newest.instanceType) return newest.fallbackTypes ?? [];
  return (
    former.fallbackTypes ?? fallbackTypesOf(newest).filter((type) => !explainUnsuitableType(type, former.instanceType))
  );
}

/** Refuses each fallback type that can't stand in for the group's `instanceType`. @param path the path of the list */
export function checkFallbackTypes(group: GroupTypes, path: SpecPath, problems: SpecProblems): void {
  for (const [index, type] of (group.fallbackTypes ?? []).entries()) {
    const problem = explainUnsuitableType(type, group.instanceType);
    if (problem !== undefined) problems.add([...path, index], type, problem.found, problem.allowed);
  }
}

function explainUnsuitableType(
  type: string,
  mainType: string,
): { readonly found: string; readonly allowed: string } | undefined {
  const [processor, needed] = [type, mainType].map(architectureOf);
  if (processor !== needed) {
    return { found: `has an ${processor} processor`, allowed: `an ${needed} type, like the instanceType ${mainType}` };
  }
  if (isNitro(mainType) && !isNitro(type)) {
    return { found: "is no Nitro type, so it can't mount disks", allowed: `a Nitro type, like ${mainType}` };
  }
  const [memory, minMemory] = [type, mainType].map(deriveMemoryFromTypeName);
  if (memory === undefined || minMemory === undefined || memory >= minMemory) return undefined;
  return {
    found: `has only ${memory} GiB of memory`,
    allowed: `a type with at least the ${minMemory} GiB of the instanceType ${mainType}`,
  };
}
