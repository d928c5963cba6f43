import { shortList } from '../base/text/few.ts';
import { Cluster, type ClusterWithQuorum, hasQuorum } from '../cluster/cluster.ts';
import { findLocalDataOn } from '../cluster/disks/local-data.ts';
import { needsReplacement } from '../cluster/groups/replacement.ts';
import { isAcceptedBy } from '../cluster/impact/consent.ts';
import { assessImpact, type ImpactLoss, type MachineImpact } from '../cluster/impact/impact.ts';
import { describeLoss, describeRemedy } from '../cluster/impact/in-words.ts';
import { LIMITS } from '../cluster/limits.ts';
import type { MachineOrder } from '../cluster/records.ts';
import type { InstanceSeen } from '../cluster/seen/observation.ts';
import { observeImpact } from '../controller/observe/impact.ts';
import { Draft } from '../controller/plan/draft.ts';
import type { ChangeProposal } from './change/proposal.ts';
import type { Operator } from './operator.ts';
import { findDiskServicePauses, machinesToDrain } from './preview/data-warnings.ts';

type PlannedOrder = Pick<MachineOrder, 'instanceId' | 'what' | 'isForced'>;

/**
 * Warns a person of what replacing or draining a machine would stop or lose, using the controller's own safety check
 * (Safety 46). Only the controller's IAM role can test the launch of a new machine, so a denied launch shows only
 * later, when the controller postpones the replacement.
 * @returns warnings. There are none if the cluster can't tell, for example because it has not been updated yet
 */
export async function describeOrderImpact(
  operator: Operator,
  before: Cluster,
  order: PlannedOrder,
): Promise<readonly string[]> {
  const instance = before.instancesById.get(order.instanceId);
  if (instance === undefined || !hasQuorum(before) || before.nodesOn(instance.id).length === 0) return [];
  const cluster = await addObservedImpact(operator, before, [instance]);
  const impact = assessImpact(cluster, { instance, kind: order.what });
  // The services that pause because their disks are on this machine, and below the machine's local volumes that are in
  // use. This function's warnings omit both, because `orderWarnings` already names them to the user.
  const namedServices = findDiskServicePauses(cluster, [instance]).flatMap(({ services }) => services);
  const namedVolumes = findLocalDataOn(cluster, [instance]).map(({ volume }) => volume);
  const losses = impact.losses.filter((loss) => loss.kind !== 'local-data' || !namedVolumes.includes(loss.volume));
  return [...describePauses(impact, namedServices), ...losses.map((loss) => describeOrderedLoss(loss, order))];
}

/**
 * Names the machines that the controller would not replace or drain after a change of `swarm.yaml`, because their
 * services or data could not come back.
 * @returns warnings
 */
export async function describeChangeImpact(
  operator: Operator,
  { situation, before, after }: Pick<ChangeProposal, 'situation' | 'before' | 'after'>,
): Promise<readonly string[]> {
  const committed = { ...before, ...after, version: before.version + 1 };
  const changed = new Cluster({ ...situation.cluster.input, committed });
  const instances = machinesToDrain(changed).slice(0, LIMITS.command);
  if (instances.length === 0 || !hasQuorum(changed)) return [];
  const cluster = await addObservedImpact(operator, changed, instances);
  const { impact } = new Draft(cluster);
  return instances.flatMap(({ id, logicalId = id }) => {
    const machine = cluster.machines.find(({ instance }) => instance.id === id);
    const isOnlyDrained = machine !== undefined && !needsReplacement(cluster, machine);
    const refusal = impact.findRefusal(id, isOnlyDrained ? 'drain' : 'end');
    return refusal?.isOwn === true ? [`the controller will keep ${logicalId}, because ${refusal.reason}`] : [];
  });
}

/**
 * Adds to the cluster's state what the controller finds out before it stops these machines: whether their services and
 * data could come back elsewhere.
 */
async function addObservedImpact(
  operator: Operator,
  { input, swarm }: ClusterWithQuorum,
  instances: readonly InstanceSeen[],
): Promise<Cluster> {
  const impact = await observeImpact(operator, { via: swarm.via, instanceIds: instances.map(({ id }) => id) });
  return new Cluster({ ...input, observation: { ...input.observation, impact } });
}

function describePauses({ pausedServices, pausedHosts }: MachineImpact, named: readonly string[]): readonly string[] {
  const services = pausedServices.filter((service) => !named.includes(service));
  return [
    ...(services.length === 0 ? [] : [`no other machine runs a task of ${shortList(services)} at the moment`]),
    ...(pausedHosts.length === 0
      ? []
      : [`visitors of ${shortList(pausedHosts)} may get errors until the new tasks run`]),
  ];
}

function describeOrderedLoss(loss: ImpactLoss, { isForced }: PlannedOrder): string {
  if (isForced === true || isAcceptedBy('order', loss.kind)) return describeLoss(loss);
  const choices = `To release the order, ${describeRemedy(loss)}. To accept the outage instead, add \`--force\`.`;
  return `the controller will hold this order, because ${describeLoss(loss)}. ${choices}`;
}
