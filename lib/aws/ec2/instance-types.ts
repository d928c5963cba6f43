import { isDeepStrictEqual } from 'node:util';
import type { EC2Client } from '@aws-sdk/client-ec2';
import { fallbackTypesOf } from '../../spec/groups/fallback-types.ts';
import { deriveMemoryFromTypeName } from '../../spec/groups/instance-type.ts';
import { zoneOf } from '../../spec/settings/network.ts';
import type { CommittedSpec, GroupSpec } from '../../spec/spec.ts';
import { DeploymentError } from '../deployment-error.ts';
import { errorCode, errorMessage, isAwsError, isThrottle, isTransient } from '../errors.ts';
import { readOfferings } from './offerings.ts';
import { readTypeSizes } from './type-sizes.ts';

type SpecWithDeployment = Pick<CommittedSpec, 'spec' | 'deployment'>;

/** An instance type that the group `name` needs: in all of `zones` if `all` is true, otherwise in at least one. */
interface TypeNeed {
  readonly name: string;
  readonly type: string;
  /** The group's preferred instance type (`instanceType`). Any other type is a fallback. */
  readonly first: string;
  readonly zones: readonly string[];
  readonly all: boolean;
}

/**
 * Refuses groups whose instance type EC2 doesn't offer where they need it. A machine with a fixed IP address (logical
 * ID) needs the type in that address's zone, and a group with a `size` in at least one zone. Unchanged groups are
 * skipped, because their machines already run. A fallback type needs as much memory as `instanceType`, but may be
 * missing, because the controller then tries the next type.
 *
 * If EC2 doesn't answer, a first deployment continues, because its first launch shows any problem. A later deployment
 * fails, because the controller could terminate a machine and then be unable to launch another.
 * @throws DeploymentError `UnusableInstanceType`, `UnknownInstanceType`
 */
export async function refuseMissingTypes(
  before: SpecWithDeployment | undefined,
  after: SpecWithDeployment,
  { ec2 }: { readonly ec2: EC2Client },
): Promise<void> {
  const previousNeeds = before === undefined ? [] : listNeededTypes(before);
  const needs = listNeededTypes(after).filter((need) => !previousNeeds.some((other) => isDeepStrictEqual(other, need)));
  if (needs.length === 0) return;
  const types = [...new Set(needs.map(({ type }) => type))];
  const isOptional = before === undefined;
  const offered = await awaitEc2Answer(`which zones have ${types.join(', ')}`, isOptional, readOfferings(ec2, types));
  if (offered === undefined) return;
  const problems = needs.flatMap((need) => (isFallback(need) ? [] : (describeMissing(need, offered) ?? [])));
  if (problems.length > 0) {
    const remedy = 'Declare another instanceType, or choose other zones before the first deployment (-c zones=…)';
    throw new DeploymentError('UnusableInstanceType', `${problems.join('; ')}. ${remedy}.`);
  }
  // Compare the memory only of types that are offered, because EC2 refuses to describe a type that its Region lacks.
  const available = needs.filter((need) => describeMissing(need, offered) === undefined);
  for (const need of available) await refuseLessMemory(need, isOptional, ec2);
}

/** Warns of each fallback type that none of its group's zones offers. If EC2 doesn't say, there is no warning. */
export async function findMissingFallbackTypes(
  placed: SpecWithDeployment,
  { ec2 }: { readonly ec2: EC2Client },
): Promise<readonly MissingFallbackType[]> {
  const types = new Set(
    listNeededTypes(placed)
      .filter(isFallback)
      .map(({ type }) => type),
  );
  if (types.size === 0) return [];
  try {
    return listUnofferedFallbackTypes(placed, await readOfferings(ec2, types));
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return [];
  }
}

export interface MissingFallbackType {
  readonly group: string;
  readonly what: string;
  readonly remedy: string;
}

/** Lists the fallback types that no zone of their group offers. @param offered `<type> <zone>` for each offer */
export function listUnofferedFallbackTypes(
  placed: SpecWithDeployment,
  offered: ReadonlySet<string>,
): readonly MissingFallbackType[] {
  const remedy = 'Replace it in `fallbackTypes` by a type that this Region offers.';
  return listNeededTypes(placed)
    .filter(isFallback)
    .flatMap((need) => {
      const missing = describeMissing(need, offered);
      return missing === undefined
        ? []
        : [{ group: need.name, what: `${missing}, so it is useless as a fallback type`, remedy }];
    });
}

function isFallback({ type, first }: TypeNeed): boolean {
  return type !== first;
}

/** Says in which zones a needed type is missing. Returns `undefined` if enough zones offer the type. */
function describeMissing({ name, type, zones, all }: TypeNeed, offered: ReadonlySet<string>): string | undefined {
  const missing = zones.filter((zone) => !offered.has(`${type} ${zone}`));
  const isEnough = missing.length === 0 || (!all && missing.length < zones.length);
  return isEnough ? undefined : `group "${name}": ${type} is not available in ${missing.join(', ')}`;
}

function listNeededTypes(placed: SpecWithDeployment): readonly TypeNeed[] {
  return Object.entries(placed.spec.groups).flatMap(([name, group]) => {
    const shared = { name, first: group.instanceType, zones: listGroupZones(group, placed) };
    return [
      { ...shared, type: group.instanceType, all: group.allocation.kind !== 'size' },
      ...fallbackTypesOf(group).map((type) => ({ ...shared, type, all: false })),
    ];
  });
}

/**
 * Refuses a fallback type with less memory than the group's `instanceType`. It asks EC2 only if a type's name doesn't
 * show its memory, because the validation of `swarm.yaml` has already compared all other types.
 * @throws DeploymentError
 */
async function refuseLessMemory({ name, type, first }: TypeNeed, isOptional: boolean, ec2: EC2Client): Promise<void> {
  const types = [type, first];
  if (type === first || types.every((instanceType) => deriveMemoryFromTypeName(instanceType) !== undefined)) return;
  const sizes = await awaitEc2Answer(`how much memory ${type} has`, isOptional, readTypeSizes(ec2, types));
  const [memory, requiredMemory] = types.map((instanceType) => sizes?.get(instanceType)?.memoryGiB);
  if (memory === undefined || requiredMemory === undefined || memory >= requiredMemory) return;
  const problem = `group "${name}": ${type} in fallbackTypes has only ${memory} GiB of memory`;
  throw new DeploymentError(
    'UnusableInstanceType',
    `${problem}. Use a type with at least the ${requiredMemory} GiB of ${first}.`,
  );
}

export function listGroupZones(
  { allocation }: GroupSpec,
  { spec, deployment: { subnets } }: SpecWithDeployment,
): readonly string[] {
  const zones = subnets.map(({ zone }) => zone);
  if (allocation.kind === 'size') return zones;
  const used = new Set(allocation.logicalIds.map((logicalId) => zoneOf(spec.network, logicalId)));
  return zones.filter((_, index) => used.has(index));
}

/**
 * Awaits the result of a call to EC2, and turns AWS's errors into a failed deployment. If `isOptional` is true,
 * throttling and other transient errors give `undefined` instead.
 * @param question what the call finds out, for the error's message
 * @throws DeploymentError
 */
async function awaitEc2Answer<T>(question: string, isOptional: boolean, answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (isOptional && (isThrottle(error) || isTransient(error))) return undefined;
    if (!isAwsError(error)) throw error;
    const problem = `could not find out ${question}`;
    const why = `${errorCode(error)}: ${errorMessage(error)}`;
    const message = `${problem}: ${why}. Nothing was changed. Try again in a minute.`;
    throw new DeploymentError('UnknownInstanceType', message, { cause: error });
  }
}
