import { namesToReserve } from '../../../cluster/disks/reserved-names.ts';
import type { ActionOf } from '../../plan/action.ts';
import type { ActionOutcome } from '../../plan/action-outcome.ts';
import { combineOutcomes, inBatches, runScriptOnMany } from '../batches.ts';
import type { ActContext } from '../context.ts';
import { expiry, runScript, runScriptOn } from '../script.ts';
import { perMachine, sealedTokens } from './join-tokens.ts';

/**
 * Joins machines to the Swarm with the sealed token of their role (`join-tokens.ts`). Some machines may still be
 * booting, because the controller does not wait for their report: the script refuses there, and the next pass tries again.
 */
export async function join(action: ActionOf<'join'>, context: ActContext): Promise<ActionOutcome> {
  return combineOutcomes(await inBatches(action.instanceIds, (batch) => joinBatch(action, batch, context)));
}

async function joinBatch(
  action: ActionOf<'join'>,
  instanceIds: readonly string[],
  context: ActContext,
): Promise<ReadonlyMap<string, ActionOutcome>> {
  const { sealed, refusals, images } = await sealedTokens({ ...action, instanceIds }, context);
  if (sealed.size === 0) return refusals;
  const volumes = namesToReserve(context.records).join(',');
  const parameters = {
    role: action.role,
    managers: action.managers.join(','),
    tokens: perMachine(sealed),
    // The engine can pull public images itself. Built ones are in ECR, which needs no declaration.
    ...((context.committed.spec.registries.length > 0 || images.includes('.dkr.ecr.')) && { images }),
    ...(action.clusterId !== undefined && { clusterId: action.clusterId }),
    ...(volumes !== '' && { volumes }),
  };
  return new Map([...refusals, ...(await runScript('swarm-join', [...sealed.keys()], parameters, context))]);
}

/** Demotes a manager to a worker. Succeeds if the node is a worker already, or gone. */
export function demoteNode(action: ActionOf<'demoteNode'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-demote', action.via, { node: action.nodeId, expires: soon(context) }, context);
}

export function removeNodes(action: ActionOf<'removeNodes'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-remove', action.via, { nodes: action.nodeIds.join(',') }, context);
}

/** Doesn't wait until the tasks have ended. The next pass reads how many are left. */
export function drainNodes(action: ActionOf<'drainNodes'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-drain', action.via, { nodes: action.nodeIds.join(',') }, context);
}

/** Pauses nodes and restarts services. Doesn't wait until the new tasks run. The next pass reads their state. */
export function moveServices(action: ActionOf<'moveServices'>, context: ActContext): Promise<ActionOutcome> {
  const services = action.services.map(({ id }) => id).join(',');
  const parameters = { nodes: action.nodeIds.join(','), availability: 'pause', services };
  return runScriptOn('node-drain', action.via, parameters, context);
}

/** Promotes the node of a declared manager that is a worker. Succeeds if it is a manager already. */
export function promoteNode(action: ActionOf<'promoteNode'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-promote', action.via, { node: action.nodeId }, context);
}

/** Ends drains that the controller began. The script refuses if a person drained a node. */
export function activateNodes(action: ActionOf<'activateNodes'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('node-activate', action.via, { nodes: action.nodeIds.join(',') }, context);
}

/** The script refuses if the engine is a manager that has a leader. */
export function leaveSwarm(action: ActionOf<'leaveSwarm'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('swarm-leave', action.instanceId, { expires: soon(context) }, context);
}

/**
 * Milliseconds after which the machine refuses a command that can take a vote away, because another manager may have lost
 * its vote before the command arrives. The clocks of AWS's machines differ by far less.
 */
const VOTE_EXPIRES_AFTER = 20_000;

function soon({ clock }: ActContext): string {
  return expiry(clock, VOTE_EXPIRES_AFTER);
}

/** The script stops the engine only after a committed write, which proves that the managers have a quorum. */
export function stopEngine(action: ActionOf<'stopEngine'>, context: ActContext): Promise<ActionOutcome> {
  return runScriptOn('engine-stop', action.instanceId, { node: action.nodeId, expires: soon(context) }, context);
}

/** Stores the suspicion first: without it the controller would restart the engine forever and try no other remedy. */
export async function restartEngine(action: ActionOf<'restartEngine'>, context: ActContext): Promise<ActionOutcome> {
  await context.store.put(context.lease, 'suspicions', action.suspicion);
  if (action.repair !== undefined) await context.store.put(context.lease, 'startRepairs', action.repair);
  return await runScriptOn('engine-restart', action.instanceId, { expires: soon(context) }, context);
}

/** The script writes only entries that have been missing for long. */
export async function repairNetwork(action: ActionOf<'repairNetwork'>, context: ActContext): Promise<ActionOutcome> {
  return combineOutcomes(await runScriptOnMany('network-repair', action.instanceIds, {}, context));
}
