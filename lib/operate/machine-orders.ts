import type { Cluster } from '../cluster/cluster.ts';
import { changesProcessor, isOnlyManager, nextConfigHash } from '../cluster/groups/only-manager.ts';
import { describeKeyProblem } from '../cluster/launches/key-trials.ts';
import { machineNameOf } from '../cluster/machine.ts';
import type { MachineOrder } from '../cluster/records.ts';
import { wakeController } from './change/proposal.ts';
import { OperateError, refuseUnreadable } from './errors.ts';
import { findMachine } from './find-machine.ts';
import { logDecision, type Operator } from './operator.ts';
import { describeOrderImpact } from './order-impact.ts';
import { orderWarnings } from './overview/data-notes.ts';
import type { MachineOverview } from './overview/machine-overview.ts';
import { buildClusterOverview } from './overview/overview.ts';
import { pauseWarning } from './pause.ts';
import { type ClusterSituation, loadSpecAndRecords, readSituation } from './situation.ts';

/** A user's request (order) to replace or drain one machine, which has been checked but is not stored yet. */
export interface OrderProposal {
  readonly machine: MachineOverview;
  readonly instanceId: string;
  readonly what: MachineOrder['what'];
  /** The state of the cluster before the machine is replaced or drained. */
  readonly situation: ClusterSituation;
  /** Reasons against replacing or draining the machine, or why that would be delayed. */
  readonly warnings: readonly string[];
  /**
   * Set if the machine to replace is the only manager. Requesting its replacement then accepts an outage, so the person
   * must be told.
   */
  readonly outage?: ProposedOutage;
  /**
   * True with `--force`: the user accepts that a service may be unable to start again after this machine is replaced or
   * drained.
   * @default false
   */
  readonly isForced?: boolean;
  /**
   * True if the user has asked to replace the machine without seeing which services or data are at risk, as with the
   * dashboard's button. The controller then postpones the replacement if services or data would be lost.
   * @default false
   */
  readonly isUnreviewed?: boolean;
}

/** The new machine that would replace the only manager. */
export interface ProposedOutage {
  readonly logicalId: string;
  readonly hash: string;
  readonly instanceType: string;
  readonly isOtherProcessor: boolean;
  /** Whether the new manager gets another configuration than the manager that it replaces, such as a newer AMI. */
  readonly isNew: boolean;
  /** True if the controller can roll back to a last good configuration if the new machine fails. */
  readonly hasWayBack: boolean;
  /** The name of the manager's group, if the replacement of its machines (rollout) is paused. */
  readonly pausedGroup: string | undefined;
}

/**
 * Checks whether a machine can be replaced. The controller later replaces it as carefully as in an update of its group.
 * A machine with a fixed IP address (logical ID) passes the address and its volume on.
 * @param name an address, instance id or node id, or the start of one
 * @throws OperateError `UnknownMachine`, `WhichMachine`, `NothingThere`, `NotDeclared`
 */
export async function proposeReplacement(operator: Operator, name: string): Promise<OrderProposal> {
  const proposal = await proposeMachineOrder(operator, name, 'replace');
  const { overview, situation } = proposal;
  const outage = describeOutage(situation.cluster, proposal.instanceId);
  const unhealthy = overview.groups
    .filter(({ flavor }) => flavor === 'swarm-manager')
    .flatMap(({ machines }) => machines)
    .filter(({ condition, instanceId }) => condition !== 'healthy' && instanceId !== proposal.instanceId);
  const names = unhealthy.map(({ logicalId }) => logicalId).join(', ');
  const waits = unhealthy.length === 0 ? [] : [`the replacement waits until these managers are healthy: ${names}`];
  const problem =
    situation.cluster.unbuildable?.get(proposal.machine.group ?? '') ?? describeKeyProblem(situation.cluster);
  if (problem !== undefined) waits.push(`the replacement waits, because ${problem}`);
  return { ...proposal, warnings: [...proposal.warnings, ...waits], ...(outage && { outage }) };
}

function describeOutage(cluster: Cluster, instanceId: string): ProposedOutage | undefined {
  const machine = cluster.atLogicalIds.find(({ instance }) => instance.id === instanceId);
  const hash = machine && nextConfigHash(cluster, machine.group);
  if (machine?.declared !== true || hash === undefined || !isOnlyManager(machine.group.spec)) return undefined;
  const { group, instance } = machine;
  const next = (group.pause && cluster.lastGoodGroups.get(group.name)?.spec) ?? group.spec;
  const { good } = group.rollout;
  return {
    logicalId: machineNameOf(machine),
    hash,
    instanceType: next.instanceType,
    isOtherProcessor: changesProcessor(cluster, machine),
    isNew: hash !== instance.configHash,
    hasWayBack: good !== undefined && good.hash !== hash,
    pausedGroup: group.pause && group.name,
  };
}

/** Checks whether a machine can be drained. Its node then takes no tasks until the user cancels the request. */
export async function proposeDrain(operator: Operator, name: string): Promise<OrderProposal> {
  const proposal = await proposeMachineOrder(operator, name, 'drain');
  const { node } = proposal.machine;
  const idle =
    node === undefined
      ? ['the Swarm does not list this machine. If the machine has not joined, it has no tasks to drain']
      : [];
  return { ...proposal, warnings: [...proposal.warnings, ...idle] };
}

/**
 * Adds warnings about the services that replacing or draining the machine would stop, and about those that could not
 * come back. This asks the machines and the image registries.
 */
export async function addImpact(operator: Operator, proposal: OrderProposal): Promise<OrderProposal> {
  const impact = await describeOrderImpact(operator, proposal.situation.cluster, proposal);
  return { ...proposal, warnings: [...proposal.warnings, ...impact] };
}

/**
 * Stores a user's request (order) to replace or drain a machine, and invokes the controller. It replaces an earlier
 * request about the same machine.
 */
export async function giveOrder(
  operator: Operator,
  proposal: Pick<OrderProposal, 'instanceId' | 'what' | 'outage' | 'isForced' | 'isUnreviewed'>,
  reason: string,
): Promise<MachineOrder> {
  const { store, clock, by } = operator;
  const { instanceId, what, outage, isForced, isUnreviewed } = proposal;
  const order: MachineOrder = {
    instanceId,
    what,
    by,
    reason,
    at: clock.now(),
    ...(outage && { outageFor: outage.hash }),
    ...(isForced && { isForced }),
    ...(isUnreviewed && { isUnreviewed }),
  };
  await store.setOrder(instanceId, order);
  await logDecision(operator, { name: what, subject: instanceId, reason });
  await wakeController(operator);
  return order;
}

/**
 * Cancels a user's request (order) to replace or drain a machine. A replacement that has already begun may still
 * finish.
 * @returns the cancelled request
 * @throws OperateError `UnknownMachine`, `WhichMachine`, `NotOrdered`
 */
export async function withdrawOrder(
  operator: Operator,
  name: string,
  what: MachineOrder['what'],
): Promise<MachineOrder> {
  const { instanceId } = await proposeMachineOrder(operator, name, what);
  const { records } = await loadSpecAndRecords(operator);
  refuseUnreadable(records, ['orders'], instanceId);
  const order = records.orders?.get(instanceId);
  if (order?.what !== what) {
    const byHand = 'If you drained the node with Docker, use `docker node update --availability active`.';
    const remedy = what === 'drain' ? byHand : 'See `everswarm machine describe`.';
    throw new OperateError('NotOrdered', `there is no order to ${what} ${instanceId}`, remedy);
  }
  await operator.store.setOrder(instanceId, undefined);
  await logDecision(operator, {
    name: `${what}-withdrawn`,
    subject: instanceId,
    reason: `ordered by ${order.by}: ${order.reason}`,
  });
  await wakeController(operator);
  return order;
}

/**
 * Checks and requests a machine's replacement at once, for the dashboard's button. The button can't show what would be
 * lost, so the controller still postpones the replacement if it is unsafe (Safety 46).
 * @throws OperateError
 */
export async function replaceNode(operator: Operator, name: string, reason: string): Promise<OrderProposal> {
  const proposal = await proposeReplacement(operator, name);
  if (proposal.outage !== undefined) {
    const remedy = `To accept the outage, run \`everswarm machine replace ${proposal.machine.logicalId}\`.`;
    throw new OperateError('NoMajority', "the only manager can't be replaced without an outage", remedy);
  }
  await giveOrder(operator, { ...proposal, isUnreviewed: true }, reason);
  return proposal;
}

async function proposeMachineOrder(operator: Operator, name: string, what: MachineOrder['what']) {
  const situation = await readSituation(operator, { ask: true });
  const overview = buildClusterOverview(situation);
  const machine = findMachine(overview, name);
  const { instanceId, logicalId, group } = machine;
  if (instanceId === undefined) {
    const message = `${logicalId ?? name} has no machine at the moment`;
    throw new OperateError('NothingThere', message, 'The controller launches a new one. See `everswarm status`.');
  }
  // Whether the controller is postponing this machine's removal to protect its services or data. Users normally can't
  // replace or drain a machine that `swarm.yaml` no longer declares. Here they may, because that is how they tell the
  // controller to go ahead.
  const isHeld = situation.plan.held.some(
    ({ rule, subject }) => rule === 'impact' && subject === (logicalId ?? instanceId),
  );
  if (overview.others.includes(machine) && !isHeld) {
    const message = `${instanceId} is not declared${group === undefined ? '' : ` in group ${group}`}`;
    throw new OperateError(
      'NotDeclared',
      message,
      'The controller replaces only machines that swarm.yaml declares. Terminate this instance in EC2.',
    );
  }
  const paused = overview.pause === undefined ? [] : [pauseWarning(overview.pause)];
  const warnings = [...paused, ...orderWarnings(situation.cluster, instanceId, what)];
  return { machine, instanceId, what, overview, warnings, situation };
}
