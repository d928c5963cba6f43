import { DeploymentError } from '../../../aws/deployment-error.ts';
import type { Clock } from '../../../base/clock.ts';
import { sleepUntilAborted } from '../../../base/clock.ts';
import { MINUTE, type Milliseconds, SECOND } from '../../../base/time.ts';
import { type ResourceOutcome, sendAnswer, toFailureOutcome } from '../cloudformation/answer.ts';
import { type IncomingRequest, receiveRequest } from '../cloudformation/incoming.ts';
import {
  asksForWarnings,
  type DeploymentRequest,
  hasIngress,
  parseDeclared,
  physicalIdOf,
  readPreviousDeclaration,
} from '../cloudformation/request.ts';
import { awaitRemoval } from './delete/await-removal.ts';
import { handleDelete } from './delete/delete.ts';
import { removeAddresses } from './delete/remove-addresses.ts';
import { type DeploymentLogs, withNextSteps } from './next-steps.ts';
import type { TimeLimit } from './tools.ts';
import { applySpec } from './update/apply-spec.ts';
import { awaitAddresses } from './update/await-addresses.ts';
import { awaitWhole } from './update/await-whole.ts';
import { collectWarnings } from './update/deployment-warnings.ts';
import { onlyManagerNote } from './update/only-manager-note.ts';
import { nothingRemoved } from './update/removed-parts.ts';
import { restoreProfiles } from './update/restore-profiles.ts';
import { type RequestTools, refuseCancelled, refuseOtherSpec, verifyRequest } from './verify-request.ts';

/** How long before Lambda's timeout the function stops waiting. */
const GIVE_UP_BEFORE_END = MINUTE;
/**
 * How long before Lambda's timeout the function sends CloudFormation its response, even if a call to AWS still hangs.
 */
const ANSWER_BEFORE_END = 20 * SECOND;

export interface ClusterInvocation extends IncomingRequest {
  /** The time until Lambda kills the function. */
  readonly remaining: Milliseconds;
  /** The log groups that the message of a failed deployment refers the user to. @default the message names no log */
  readonly logs?: DeploymentLogs | undefined;
  /**
   * Creates the clients. It is called after the request is parsed, so that CloudFormation gets an answer if it fails.
   */
  readonly makeTools: () => RequestTools;
}

/**
 * Handles one CloudFormation request for the cluster's custom resource, and answers it exactly once, even after an
 * error: without an answer the stack would wait for half an hour. It refuses requests that CloudFormation did not send
 * (`verify-request.ts`). Lambda repeats asynchronous invocations, so a request may arrive twice, and every step can be
 * repeated.
 *
 * - Create stores `swarm.yaml` in DynamoDB, and waits until all machines exist and are healthy.
 * - Update stores `swarm.yaml`. The controller replaces machines afterwards, one at a time, and takes as long as it
 *   needs. The function waits only until the machines that are no longer declared are gone, because CloudFormation
 *   deletes their interfaces and volumes right after the answer (`await-removal.ts`). It refuses to move a machine's
 *   fixed IP address (logical ID) to another subnet (`resource-loss.ts`).
 * - Create and Update also give machines a new instance profile if theirs was deleted (`restore-profiles.ts`).
 * - If the load balancer goes, Update and Delete remove the controller's rules and target groups
 *   (`remove-addresses.ts`). An Update that gives the services another listener waits until their rules exist there
 *   (`await-addresses.ts`).
 * - Delete terminates the machines, unless another custom resource has taken the cluster over (`delete.ts`).
 *
 * @returns the answer
 * @throws DeploymentError if there is no URL to answer, or the answer was not delivered: Lambda then tries again
 */
export async function handleRequest(invocation: ClusterInvocation): Promise<ResourceOutcome> {
  const { clock, remaining } = invocation;
  const request = receiveRequest(invocation);
  const answered = new AbortController();
  const limit = { giveUpAt: clock.monotonic() + remaining - GIVE_UP_BEFORE_END, signal: answered.signal };
  const served = serveOrFail(request, invocation, limit);
  const result = await Promise.race([served, failBeforeTimeout(clock, remaining - ANSWER_BEFORE_END, answered.signal)]);
  answered.abort(new DeploymentError('OutOfTime', 'the request has been answered'));
  const outcome = withNextSteps(result, request, invocation.logs);
  const { Cluster: cluster } = request.ResourceProperties;
  await sendAnswer(
    request,
    physicalIdOf(request, typeof cluster === 'string' ? cluster : 'unknown'),
    outcome,
    invocation,
  );
  return outcome;
}

/** Serves the request, and turns any error into a failure, because CloudFormation needs an answer in both cases. */
async function serveOrFail(
  request: DeploymentRequest,
  { makeTools, logs }: ClusterInvocation,
  limit: TimeLimit,
): Promise<ResourceOutcome> {
  try {
    return { status: 'SUCCESS', data: await serve(request, makeTools(), limit) };
  } catch (error) {
    logs?.onError(error);
    return toFailureOutcome(error);
  }
}

async function serve(
  request: DeploymentRequest,
  tools: RequestTools,
  limit: TimeLimit,
): Promise<Record<string, string>> {
  const verified = await verifyRequest(request, tools, limit);
  if (request.RequestType === 'Delete') {
    const { volumes, disks } = await handleDelete(request, verified, tools, limit);
    return {
      Cluster: tools.cluster,
      ...(volumes.length > 0 && { KeptVolumes: volumes.join(', ') }),
      ...(disks !== undefined && { KeptDisks: disks }),
    };
  }
  const { declared, text, profiles, retainsVolumes } = parseDeclared(request, tools.cluster, verified.isRollback);
  await refuseOtherSpec({ spec: declared.spec, text }, verified, tools);
  const context = {
    former: readPreviousDeclaration(request),
    hadIngress: hasIngress(request.OldResourceProperties),
    isRollback: verified.isRollback,
    retainsVolumes,
    refuseCancelled: () => refuseCancelled(request, tools, limit),
  };
  const { committed, dropped } = await applySpec(declared, context, tools, limit);
  // Instance profiles are not restored in a rollback, because the earlier profiles don't exist if somebody deleted
  // them.
  if (!verified.isRollback) await restoreProfiles(profiles, tools, limit);
  if (request.RequestType === 'Create') await awaitWhole(committed, tools, limit);
  else if (!nothingRemoved(dropped)) await awaitRemoval(dropped, committed, tools, limit);
  if (dropped.ingress) await removeAddresses(tools, limit);
  else await awaitAddresses({ ...request, committed, isRollback: verified.isRollback }, tools, limit);
  const note = await onlyManagerNote(committed, tools.store);
  const warnings = asksForWarnings(request) ? await collectWarnings(committed, tools, declared.spec) : {};
  return {
    Cluster: tools.cluster,
    SpecVersion: String(committed.version),
    ...(note && { OnlyManager: note }),
    ...warnings,
  };
}

/** Resolves shortly before Lambda kills the function, or when the request has been answered. */
async function failBeforeTimeout(
  clock: Clock,
  milliseconds: Milliseconds,
  signal: AbortSignal,
): Promise<ResourceOutcome> {
  await sleepUntilAborted(clock, milliseconds, signal);
  const reason = 'OutOfTime: a call to AWS took too long. Try again.';
  return { status: 'FAILED', code: 'OutOfTime', reason };
}
