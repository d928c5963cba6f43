/** A group gets no security updates if the controller may not read its AMI's parameter. */

import type { Cluster } from '../../cluster/cluster.ts';
import { ownEntry } from '../../cluster/groups/groups.ts';
import { isPublicParameter } from '../../spec/groups/ami.ts';
import type { ClusterSpec, GroupSpec } from '../../spec/spec.ts';
import type { ChangeRefusal } from '../preview/change-preview.ts';

interface UnreadableParameter {
  readonly group: string;
  readonly name: string;
  /** True if the change returns from an unfinished rollout to the last configuration that worked. */
  readonly isWayBack: boolean;
}

function parameterNameOf(group: GroupSpec | undefined): string | undefined {
  return group?.ami.source.kind === 'parameter' ? group.ami.source.name : undefined;
}

function findUnreadableParameters(
  { committed, lastGoodGroups }: Cluster,
  spec: ClusterSpec,
): readonly UnreadableParameter[] {
  const { amiParameters = [] } = committed.deployment;
  return Object.entries(spec.groups).flatMap(([group, proposed]) => {
    const name = parameterNameOf(proposed);
    const present = ownEntry(committed.spec.groups, group);
    // A new group needs `cdk deploy` anyway.
    if (name === undefined || present === undefined || name === parameterNameOf(present)) return [];
    if (isPublicParameter(name) || amiParameters.includes(name)) return [];
    return [{ group, name, isWayBack: name === parameterNameOf(lastGoodGroups.get(group)?.spec) }];
  });
}

export function findAmiParameterRefusals(cluster: Cluster, spec: ClusterSpec): readonly ChangeRefusal[] {
  return findUnreadableParameters(cluster, spec)
    .filter(({ isWayBack }) => !isWayBack)
    .map(({ group, name }) => ({
      code: 'needs-deploy',
      what: `groups.${group}.ami: ${name}`,
      why: 'the controller may not read this parameter, so the group would get no more security updates',
      remedy: 'Run `npx cdk deploy` with this change in swarm.yaml, which grants that right.',
    }));
}

/** The way back from a failed rollout is never refused, because the group's services may be down. */
export function warnOfAmiParameters(cluster: Cluster, spec: ClusterSpec): readonly string[] {
  return findUnreadableParameters(cluster, spec)
    .filter(({ isWayBack }) => isWayBack)
    .map(
      ({ group, name }) =>
        `the controller may no longer read ${name}, so ${group} gets no security updates until you write ` +
        'that parameter into swarm.yaml and run `npx cdk deploy`',
    );
}
