import { listGroupZones, listUnofferedFallbackTypes } from '../../../aws/ec2/instance-types.ts';
import { shortList } from '../../../base/text/few.ts';
import { type Group, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { isOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { fallbackTypeOf } from '../../../cluster/launches/fallback.ts';
import { fallbackTypesOf } from '../../../spec/groups/fallback-types.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

const check = 'launches';
const MANUAL = '`everswarm docs ec2-has-no-capacity`';

/**
 * Reports on the instance types that are launched when EC2 lacks the usual type (`fallbackTypes`): which machines run
 * on one, and which groups have none that they could use.
 */
export function typeFindings(facts: DoctorFacts): readonly Finding[] {
  return facts.cluster.groups.flatMap((group) =>
    [reportFallbackTypesInUse, recommendFallbackTypes, reportTypesNotOffered].flatMap((find) => find(facts, group)),
  );
}

function reportFallbackTypesInUse({ cluster }: DoctorFacts, { name, spec }: Group): readonly Finding[] {
  const machines = cluster.machines
    .filter((machine) => machine.group.name === name && fallbackTypeOf(machine) !== undefined)
    .map(({ logicalId, instance }) => `${logicalId ?? instance.id} (${instance.instanceType})`);
  if (machines.length === 0) return [];
  const what = `EC2 had no ${spec.instanceType}, so ${shortList(machines)} got a fallback type`;
  const remedy = `The next refresh tries ${spec.instanceType} again, and so does \`everswarm machine replace\`.`;
  return [{ check, severity: 'note', what, remedy }];
}

/**
 * Recommends fallback types where nothing can take over for a lost machine: the only manager, or a machine with disks.
 */
function recommendFallbackTypes({ cluster }: DoctorFacts, { name, spec }: Group): readonly Finding[] {
  const ipsWithDisks = new Set([...(cluster.records.disks?.values() ?? [])].map(({ home }) => home));
  const isNeeded = isOnlyManager(spec) || sortedLogicalIdsOf(spec).some((logicalId) => ipsWithDisks.has(logicalId));
  if (!isNeeded || fallbackTypesOf(spec).length > 0) return [];
  const what = `services stay down if the group ${name} loses a machine while EC2 has no ${spec.instanceType} available`;
  const remedy = `Add \`fallbackTypes\` to the group in swarm.yaml. That change replaces no machine. See ${MANUAL}.`;
  return [{ check, severity: 'note', what, remedy }];
}

function reportTypesNotOffered({ cluster, offerings }: DoctorFacts, { name, spec }: Group): readonly Finding[] {
  const types = fallbackTypesOf(spec);
  if (types.length === 0 || offerings === undefined) return [];
  if (!offerings.seen) {
    const what = `could not find out which zones offer the fallbackTypes of ${name}: ${offerings.reason}`;
    return [
      { check, severity: 'note', what, remedy: 'Try again with the permission ec2:DescribeInstanceTypeOfferings.' },
    ];
  }
  const hasNone = (zone: string) => types.every((type) => !offerings.value.has(`${type} ${zone}`));
  const zones = listGroupZones(spec, cluster.committed).filter(hasNone);
  if (zones.length === 0) {
    const missing = listUnofferedFallbackTypes(cluster.committed, offerings.value).filter(
      ({ group }) => group === name,
    );
    return missing.map(({ what, remedy }) => ({ check, severity: 'warning', what, remedy }));
  }
  const what = `none of the fallbackTypes of ${name} (${types.join(', ')}) is offered in ${zones.join(', ')}`;
  // Missing instance types in one zone are only a note for a group without fixed IP addresses, because its machines can
  // be launched in another zone.
  const severity = spec.allocation.kind === 'size' ? 'note' : 'warning';
  return [{ check, severity, what, remedy: `Add a type that is offered there: ${MANUAL}.` }];
}
