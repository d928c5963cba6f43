import { SECOND } from '../../../base/time.ts';
import { namesToReserve } from '../../../cluster/disks/reserved-names.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import { combineOutcomes, runOnInstanceBatches, runScriptOnMany } from '../batches.ts';
import type { ActContext } from '../context.ts';
import { formatExpiry, runScript, runScriptOn } from '../script.ts';
import { formatPerMachine, sealJoinTokens } from './join-tokens.ts';

/**
 * Joins machines to the Swarm with the encrypted join token of their role (`join-tokens.ts`). The controller does not
 * wait for their report, so some may still be booting: the script refuses there, and the controller tries again later.
 */
export async function joinSwarm(action: ActionOf<'join'>, context: ActContext): Promise<ActionOutcome> {
  return combineOutcomes(await runOnInstanceBatches(action.instanceIds, (batch) => joinBatch(action, batch, context)));
}

async function joinBatch(
  action: ActionOf<'join'>,
  instanceIds: readonly string[],
  context: ActContext,
): Promise<ReadonlyMap<string, ActionOutcome>> {
  const { sealed, refusals, images } = await sealJoinTokens({ ...action, instanceIds }, context);
  if (sealed.size === 0) return refusals;
  const volumes = namesToReserve(context.records).join(',');
  const parameters = {
    role: action.role,
    managers: action.managers.join(','),
    tokens: formatPerMachine(sealed),
    // Send the services' image names only if a pull needs credentials: for a declared registry, or for ECR, which holds
    // built images and needs no declaration. Docker can pull public images by itself.
    ...((context.committed.spec.registries.length > 0 || images.includes('.dkr.ecr.')) && { images }),
    ...(action.clusterId !== undefined && { clusterId: action.clusterId }),
    ...(volumes !== '' && { volumes }),
  };
  return new Map([...refusals, ...(await runScript('swarm-join', [...sealed.keys()], parameters, context))]);
}

/** Demotes a manager to a worker. Succeeds if the node is a worker already, or gone. */
export function demoteNode(action: ActionOf<'demoteNode'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-demote', action.via, { node: action.nodeId, expires: formatShortExpiry(context) }, context);
}

export function removeNodes(action: ActionOf<'removeNodes'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-remove', action.via, { nodes: action.nodeIds.join(',') }, context);
}

/** Drains nodes without waiting until their tasks have ended. The controller later reads how many tasks are left. */
export function drainNodes(action: ActionOf<'drainNodes'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-drain', action.via, { nodes: action.nodeIds.join(',') }, context);
}

/**
 * Moves services off nodes, by pausing the nodes and restarting the services. Doesn't wait until the new tasks run,
 * because the controller reads their state in its next round.
 */
export async function moveServices(action: ActionOf<'moveServices'>, context: ActContext): Promise<ActionOutcome> {
  const services = action.services.map(({ id }) => id).join(',');
  const parameters = { nodes: action.nodeIds.join(','), availability: 'pause', services };
  const outcome = await runScriptOn('node-drain', action.via, parameters, context);
  // The script's own answer says "drained", although no task has stopped yet.
  const names = action.services.map(({ name }) => name).join(', ');
  return outcome.ok ? succeededOutcome(names ? `moving ${names}` : 'new tasks start on other machines') : outcome;
}

/** Promotes a Swarm node that should be a manager but is a worker. Succeeds if it is a manager already. */
export function promoteNode(action: ActionOf<'promoteNode'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-promote', action.via, { node: action.nodeId }, context);
}

/** Ends drains that the controller began. The script refuses if a person drained a node. */
export function activateNodes(action: ActionOf<'activateNodes'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-activate', action.via, { nodes: action.nodeIds.join(',') }, context);
}

/** Makes a machine leave the Swarm. The script refuses if the machine is a manager that has a leader. */
export function leaveSwarm(action: ActionOf<'leaveSwarm'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('swarm-leave', action.instanceId, { expires: formatShortExpiry(context) }, context);
}

/**
 * A machine refuses a command that can remove a manager from the quorum if the command arrives later than this, because
 * another manager may have failed meanwhile. The clocks of AWS's machines differ by far less.
 */
const VOTE_EXPIRES_AFTER = 20 * SECOND;

function formatShortExpiry({ clock }: ActContext): string {
  return formatExpiry(clock, VOTE_EXPIRES_AFTER);
}

/** Stops a manager's Docker engine. The script first commits a write, which proves that the managers have a quorum. */
export function stopEngine(action: ActionOf<'stopEngine'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn(
    'engine-stop',
    action.instanceId,
    { node: action.nodeId, expires: formatShortExpiry(context) },
    context,
  );
}

/**
 * Restarts a machine's Docker daemon. First records the restart (in `suspicions`), because without that record the
 * controller would restart the daemon forever and try no other remedy.
 */
export async function restartEngine(action: ActionOf<'restartEngine'>, context: ActContext): Promise<ActionOutcome> {
  await context.store.put(context.lease, 'suspicions', action.suspicion);
  if (action.repair !== undefined) await context.store.put(context.lease, 'startRepairs', action.repair);
  return await runScriptOn('engine-restart', action.instanceId, { expires: formatShortExpiry(context) }, context);
}

/**
 * Repairs the overlay networks on machines. The script restores only network entries that have been missing for long.
 */
export async function repairNetwork(action: ActionOf<'repairNetwork'>, context: ActContext): Promise<ActionOutcome> {
  return combineOutcomes(await runScriptOnMany('network-repair', action.instanceIds, {}, context));
}
