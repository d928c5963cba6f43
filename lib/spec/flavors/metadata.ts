import type { Json } from '../../base/json-value.ts';
import type { ClusterSpec, GroupSpec } from '../spec.ts';

/**
 * The read-only data that a flavor's templates can use, and that `everswarm cluster metadata` prints. It has only facts
 * that stay the same when a machine is replaced, so that the new machine gets exactly the files of the old one.
 */
export interface TemplateMetadata {
  readonly cluster: string;
  /** The user's own values from `values` in `swarm.yaml`. */
  readonly values: Readonly<Record<string, Json>>;
  /**
   * The parameters that the templates can use: the defaults from `flavor.yaml`, overridden by the group's `parameters`
   * in `swarm.yaml`.
   */
  readonly parameters: Readonly<Record<string, Json>>;
  readonly self: OwnMetadata;
  /** The group of this machine. */
  readonly group: GroupMetadata;
  /** All groups of the cluster, by name. */
  readonly groups: Readonly<Record<string, GroupMetadata>>;
}

export interface GroupMetadata {
  readonly name: string;
  readonly instanceType: string;
  /**
   * The group's machines with fixed IP addresses (logical IDs), in the order of `swarm.yaml`. Other machines' addresses
   * aren't known in advance.
   */
  readonly members: readonly MemberMetadata[];
}

export interface MemberMetadata {
  /** The machine's position in its group's list of fixed IP addresses (`logicalIds`), counted from 0. */
  readonly index: number;
  /** `index` + 1, for software that counts from 1. */
  readonly number: number;
  readonly address: string;
}

/**
 * The facts about the machine that a template is filled in for. Only a machine with a fixed IP address (logical ID) has
 * `index` and `number`, its position in its group.
 */
export interface OwnMetadata extends Partial<MemberMetadata> {
  readonly address: string;
  readonly instance: string;
  readonly zone: string;
  readonly region: string;
}

/** Placeholders that a machine replaces with its own EC2 instance metadata when it boots. */
const MACHINE_FACTS = {
  address: '@{everswarm local-ipv4}',
  instance: '@{everswarm instance-id}',
  zone: '@{everswarm placement/availability-zone}',
  region: '@{everswarm placement/region}',
} as const;

/**
 * Builds the data that the templates of one machine can use.
 * @param options.logicalId the machine's fixed IP address, or `undefined` in a group that declares only a size. An
 * address that `swarm.yaml` doesn't list has the index -1.
 */
export function buildTemplateMetadata(
  spec: ClusterSpec,
  group: string,
  options: { readonly logicalId: string | undefined; readonly parameters: Readonly<Record<string, Json>> },
): TemplateMetadata {
  const groups = Object.fromEntries(
    Object.entries(spec.groups).map(([name, groupSpec]) => [name, buildGroupMetadata(name, groupSpec)]),
  );
  const ownGroup = groups[group];
  if (ownGroup === undefined) throw new Error(`group "${group}" is not in the spec`);
  const { logicalId, parameters } = options;
  const index = ownGroup.members.findIndex(({ address }) => address === logicalId);
  return {
    cluster: spec.cluster,
    values: spec.values,
    parameters,
    self: { ...MACHINE_FACTS, ...(logicalId !== undefined && { index, number: index + 1, address: logicalId }) },
    group: ownGroup,
    groups,
  };
}

function buildGroupMetadata(name: string, { instanceType, allocation }: GroupSpec): GroupMetadata {
  const addresses = allocation.kind === 'logicalIds' ? allocation.logicalIds : [];
  const members = addresses.map((address, index) => ({ index, number: index + 1, address }));
  return { name, instanceType, members };
}
