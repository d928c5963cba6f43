import { type Instance, TerminateInstancesCommand, type TerminateInstancesRequest } from '@aws-sdk/client-ec2';
import { explainBoot } from '../../../aws/boot/boot-console.ts';
import { splitIntoBatches } from '../../../aws/calls/in-batches.ts';
import { describeInstances } from '../../../aws/ec2/describe-instances.ts';
import { isProtectedInstance } from '../../../aws/errors.ts';
import { groupOfProfile } from '../../../base/names.ts';
import { SECOND } from '../../../base/time.ts';
import { isLaunchUnconfirmed } from '../../../cluster/launches/unconfirmed.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed, outdatedOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';

/** States of instances that need no termination. */
const LEAVING: ReadonlySet<string> = new Set(['shutting-down', 'terminated']);

const CONSOLE_TIMEOUT = 2 * SECOND;

/**
 * Terminates instances after reading each one again. An instance without an instance profile of the cluster is never
 * terminated (Safety 6). If the plan names such an instance, none is terminated, because the plan rests on wrong facts.
 */
export async function terminateOwnInstances(
  { instanceIds, skipShutdown = [] }: ActionOf<'terminate'>,
  context: ActContext,
): Promise<ActionOutcome> {
  // The termination doesn't wait for the console, because a slow answer could make the plan too old in every pass.
  const explaining = explainSilentBoot(instanceIds, context);
  const present = (await describeInstances(context.ec2, instanceIds)).filter(
    ({ State }) => !LEAVING.has(State?.Name ?? ''),
  );
  const foreign = refuseForeign(present, context);
  if (foreign !== undefined) return foreign;
  const ids = present.flatMap(({ InstanceId }) => InstanceId ?? []);
  if (ids.length === 0) return succeededOutcome('already terminated');
  if (!context.isCurrent()) return outdatedOutcome();
  const skipped = ids.filter((id) => skipShutdown.includes(id));
  const clean = ids.filter((id) => !skipShutdown.includes(id));
  const requests = [
    ...(clean.length === 0 ? [] : [{ InstanceIds: clean }]),
    // `SkipOsShutdown` bypasses the operating system's shutdown, which might risk data integrity (EC2 API Reference).
    ...(skipped.length === 0 ? [] : [{ InstanceIds: skipped, SkipOsShutdown: true }]),
  ];
  await Promise.all(requests.map((request) => terminateUnprotected(request, context)));
  const boot = await explaining;
  return succeededOutcome(`terminated ${ids.join(', ')}${boot === undefined ? '' : `; ${boot}`}`);
}

/**
 * Reads the console of a new machine that has reported no fault, so that its termination's event keeps the cause. This
 * must start first, because the right to read depends on the instance profile, which a terminated machine loses.
 */
async function explainSilentBoot(instanceIds: readonly string[], context: ActContext): Promise<string | undefined> {
  const { records } = context;
  const hasKnownFault = (id: string) => ![undefined, 'silent'].includes(records.suspicions.get(id)?.symptom);
  const silent = instanceIds.find((id) => !hasKnownFault(id) && isLaunchUnconfirmed(records, id));
  return silent === undefined ? undefined : await explainBoot(silent, context, CONSOLE_TIMEOUT);
}

/**
 * Terminates all instances that have no termination protection. One protected instance fails the whole request, so a
 * refused request is split in halves until only the protected instances are left.
 */
async function terminateUnprotected(request: TerminateInstancesRequest, context: ActContext): Promise<void> {
  const { InstanceIds: ids = [] } = request;
  try {
    await context.ec2.send(new TerminateInstancesCommand(request));
  } catch (error) {
    if (ids.length < 2 || !isProtectedInstance(error) || !context.isCurrent()) throw error;
    const halves = splitIntoBatches(ids, Math.ceil(ids.length / 2));
    const results = await Promise.allSettled(
      halves.map((half) => terminateUnprotected({ ...request, InstanceIds: [...half] }, context)),
    );
    const refused = results.find((result) => result.status === 'rejected');
    if (refused !== undefined) throw refused.reason;
  }
}

/**
 * Has EC2 force the end of an instance that is `shutting-down` for too long. EC2 User Guide, "Methods for terminating an
 * instance": `Force` is for instances that are stuck in this state. Without `SkipOsShutdown`, it would first wait for
 * the clean shutdown, which has already had its time.
 */
export async function forceTermination(
  { suspicion }: ActionOf<'forceTermination'>,
  context: ActContext,
): Promise<ActionOutcome> {
  const { instanceId } = suspicion;
  // An instance that has lost its profile since the plan was made is about to end by itself.
  const present = (await describeInstances(context.ec2, [instanceId])).filter(
    ({ State, IamInstanceProfile }) => State?.Name === 'shutting-down' && IamInstanceProfile !== undefined,
  );
  const foreign = refuseForeign(present, context);
  if (foreign !== undefined) return foreign;
  if (present.length === 0) return succeededOutcome('already terminated');
  await context.store.put(context.lease, 'suspicions', suspicion);
  await context.ec2.send(
    new TerminateInstancesCommand({ InstanceIds: [instanceId], Force: true, SkipOsShutdown: true }),
  );
  return succeededOutcome(`forced the termination of ${instanceId}`);
}

function refuseForeign(instances: readonly Instance[], { committed }: ActContext): ActionOutcome | undefined {
  const { cluster } = committed.spec;
  const foreign = instances.filter(
    ({ IamInstanceProfile }) => groupOfProfile(IamInstanceProfile?.Arn, cluster) === undefined,
  );
  if (foreign.length === 0) return undefined;
  const names = foreign.map(({ InstanceId }) => InstanceId).join(', ');
  const message = `${names} has no instance profile of cluster "${cluster}", so nothing was terminated`;
  return failed('ForeignInstance', message, 'backoff');
}
