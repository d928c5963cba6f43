import {
  adviseOnFullNetwork,
  countNeededIpAddresses,
  countNetworkCapacity,
  describeIpAddressNeed,
  type NetworkUse,
} from '../../../cluster/services/network-use.ts';
import { networksOf, portsOf, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { REPLICAS, replicasOf } from '../../docker/spec-parts.ts';
import type { ServiceProblem, StackChange } from '../../model/stack-plan.ts';
import type { PlanAnswer } from '../../swarm/answers.ts';

interface OverfullNetwork extends ServiceProblem {
  /** True if the service needs no more IP addresses in the network than it has had before. */
  readonly isReturn: boolean;
}

/**
 * Reports each network in which the changes need more IP addresses than today, and more than the network has. The
 * problem is reported at the service that grows most. A cluster of an earlier version doesn't count IP addresses.
 * @param released the specs that the stack's earlier releases asked for
 */
export function findOverfullNetworks(
  changes: readonly StackChange[],
  answer: PlanAnswer,
  released: readonly ServiceSpec[],
): readonly OverfullNetwork[] {
  const { use, subnetMask } = answer.known;
  if (use === undefined) return [];
  const created = changes.flatMap(({ id, kind, verb, spec }): readonly NetworkUse[] => {
    if (kind !== 'network' || verb !== 'add') return [];
    const declared = spec?.IPAM?.Config?.flatMap(({ IPRange, Subnet }) => IPRange || Subnet || []) ?? [];
    const blocks = declared.some((block) => !block.includes(':')) ? declared : [`0.0.0.0/${subnetMask}`];
    const machines = answer.facts.nodes.length;
    return [{ id, name: spec?.Name ?? '', isIngress: false, blocks, machines, services: 0, tasks: 0 }];
  });
  const present = new Map(answer.writes.map(({ id, current }) => [id, current?.Spec]));
  const services = changes.filter(({ kind }) => kind === 'service');
  const former = [...released, ...listFormerSpecs(answer)];
  return [...use, ...created].flatMap((network) => {
    const steps = services.map(({ id, name, verb, spec }) => {
      const from = countNetworkUse(present.get(id), network);
      const to = countNetworkUse(verb === 'remove' ? undefined : spec, network);
      const formerUses = [
        from,
        ...former.filter(({ Name }) => Name === spec?.Name).map((one) => countNetworkUse(one, network)),
      ];
      const isReturn = formerUses.some((share) => share.tasks >= to.tasks && share.services >= to.services);
      return { name, isReturn, services: to.services - from.services, tasks: to.tasks - from.tasks };
    });
    const total = (what: 'services' | 'tasks') => steps.reduce((sum, step) => sum + step[what], network[what]);
    const after = { ...network, services: total('services'), tasks: total('tasks') };
    const byGrowth = steps.toSorted((a, b) => b.tasks + b.services - a.tasks - a.services);
    const fastestGrowing = byGrowth.find(({ isReturn }) => !isReturn) ?? byGrowth[0];
    if (
      fastestGrowing === undefined ||
      countNeededIpAddresses(after) <= Math.max(countNeededIpAddresses(network), countNetworkCapacity(network))
    )
      return [];
    const found = `doesn't fit: the Swarm would need ${describeIpAddressNeed(after)}`;
    return [
      {
        path: ['services', fastestGrowing.name],
        found,
        remedy: adviseOnFullNetwork(network),
        isReturn: fastestGrowing.isReturn,
      },
    ];
  });
}

/**
 * Lists the specs that the services had before their last update, and with each number of replicas that they had before
 * an `everswarm scale`. They show how many IP addresses a service has had before, which the stored releases alone may
 * not show.
 */
function listFormerSpecs({ services, facts }: PlanAnswer): readonly ServiceSpec[] {
  return services.flatMap(({ Spec, PreviousSpec }) => {
    const numbers = facts.kept.flatMap(({ about }) => about?.formerReplicas?.[Spec.Name ?? ''] ?? []);
    return [PreviousSpec ?? Spec, ...numbers.map((number) => withValue(Spec, REPLICAS, number))];
  });
}

/** Counts the services and tasks that a spec adds to a network, as `templates/everswarm/network_use.py` does. */
function countNetworkUse(spec: ServiceSpec | undefined, { id, name, isIngress, machines }: NetworkUse) {
  const isPublished = portsOf(spec).some(({ PublishMode }) => PublishMode !== 'host');
  const joins = (isIngress && isPublished) || networksOf(spec).some(({ Target }) => Target === id || Target === name);
  if (spec === undefined || !joins) return { services: 0, tasks: 0 };
  const job = spec.Mode?.ReplicatedJob;
  return { services: 1, tasks: replicasOf(spec) ?? (job ? (job.MaxConcurrent ?? 1) : machines) };
}
