import { type EC2Client, paginateDescribeNetworkInterfaces } from '@aws-sdk/client-ec2';
import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { type Lease, LeaseLostError } from '../../../../aws/store/store.ts';
import { SECOND } from '../../../../base/time.ts';
import { pollUntilDecided } from '../../../../base/waiting.ts';
import type { InstanceSeen } from '../../../../cluster/seen/observation.ts';
import { filterUnreadable } from '../../../../cluster/unreadable.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import { readInstances } from '../../../../controller/observe/ec2/instances.ts';
import { readInterfaces } from '../../../../controller/observe/ec2/interfaces.ts';
import { ifAvailable } from '../../if-available.ts';
import { awaitLease, releaseDeploymentLease } from '../lease.ts';
import { loadStored } from '../stored.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import { notTerminated, requestTermination } from './instances.ts';
import { type KeptVolumes, listKeptEbsVolumes } from './kept-ebs-volumes.ts';
import { pendingLaunches } from './pending-launches.ts';

const POLL_INTERVAL = 3 * SECOND;
/** How many checks in a row must find nothing. EC2 is eventually consistent, so one empty answer is not enough. */
const EMPTY_CHECKS = 2;

/**
 * Terminates the cluster's machines, which CloudFormation doesn't know, and waits until nothing is attached to them, so
 * that CloudFormation can delete their volumes and IP addresses. This function takes the controller's lock (lease) and
 * stores the mode `removing`, so that the controller launches no machines, now or later. It also waits for machines
 * that DynamoDB records as just launched, because EC2 may not list them yet. It is safe to repeat at any point, and on
 * a cluster that was never created.
 * @returns the EBS volumes that stay, because CloudFormation didn't create them
 * @throws DeploymentError when the time is up; AWS's own errors when it refuses
 */
export async function tearDown(tools: DeploymentTools, limit: TimeLimit): Promise<KeptVolumes> {
  for (;;) {
    const lease = await stopController(tools, limit);
    try {
      const kept = await terminateMachines(lease, tools, limit);
      await releaseDeploymentLease(tools.store, lease);
      return kept;
    } catch (error) {
      // If the controller's lock (lease) expired while this function was delayed, the loop starts again. All steps can
      // be repeated.
      if (!(error instanceof LeaseLostError)) throw error;
    }
  }
}

/** The name that is recorded as the author when the controller is paused for the deletion of the stack. */
const PAUSED_BY = 'cloudformation';

/**
 * Takes the controller's lock (lease), and keeps the controller from launching machines from now on. It pauses the
 * controller first, because a controller that still has work keeps the lock for minutes.
 */
async function stopController(tools: DeploymentTools, limit: TimeLimit): Promise<Lease> {
  const { store, clock } = tools;
  const { records } = await loadStored(store);
  // A pause of the controller that a person has set is left alone. So is a pause record that can't be parsed, because
  // it may be a person's, and stops the controller too.
  const mayChangePause =
    filterUnreadable(records, 'pause').length === 0 && (records.pause?.by ?? PAUSED_BY) === PAUSED_BY;
  if (mayChangePause) await store.setPause({ by: PAUSED_BY, reason: 'the stack is being deleted', at: clock.now() });
  try {
    const lease = await awaitLease(tools, limit);
    await store.put(lease, 'mode', 'removing');
    return lease;
  } finally {
    if (mayChangePause) await store.setPause(undefined);
  }
}

async function terminateMachines(lease: Lease, tools: DeploymentTools, limit: TimeLimit): Promise<KeptVolumes> {
  const { store, clock, cluster } = tools;
  const at = clock.now();
  const reason = 'CloudFormation removes the cluster';
  await store.log([{ at, kind: 'action', name: 'tear-down', subject: cluster, reason, fence: lease.fence }]);

  const { records } = await loadStored(store);
  const listedIds = new Set<string>();
  let emptyChecks = 0;
  const terminateRemaining = async () => {
    limit.signal.throwIfAborted();
    await store.renew(lease);
    const instances = (await ifAvailable(() => readInstances(tools.ec2, cluster)))?.instances;
    for (const { id } of instances ?? []) listedIds.add(id);
    const unlistedLaunches = pendingLaunches(records, { listed: listedIds, sentUntil: at, now: clock.now() });
    const areAllTerminated =
      instances !== undefined && notTerminated(instances).length === 0 && unlistedLaunches.length === 0;
    const attached = areAllTerminated
      ? await ifAvailable(() => listAttachments(tools.ec2, cluster, [...listedIds]))
      : undefined;
    emptyChecks = attached?.length === 0 ? emptyChecks + 1 : 0;
    if (emptyChecks === EMPTY_CHECKS) return 'all gone';
    if (instances !== undefined) await requestTermination(tools.ec2, notTerminated(instances));
    if (clock.monotonic() + POLL_INTERVAL > limit.giveUpAt)
      throw createInstancesLeftError(cluster, instances, unlistedLaunches, attached);
    return undefined;
  };
  await pollUntilDecided(terminateRemaining, { clock, interval: POLL_INTERVAL, signal: limit.signal });
  return await logKeptVolumes(lease, tools);
}

async function logKeptVolumes(lease: Lease, { store, ec2, clock, cluster }: DeploymentTools): Promise<KeptVolumes> {
  const { committed, unreadable } = await loadStored(store);
  const kept = await listKeptEbsVolumes(ec2, cluster, (committed ?? unreadable)?.deployment?.adoptedVolumes ?? {});
  const event = { at: clock.now(), kind: 'action', subject: cluster, fence: lease.fence } as const;
  if (kept.volumes.length > 0) {
    const reason = `kept volumes that the stack did not create: ${kept.volumes.join(', ')}`;
    await store.log([{ ...event, name: 'keep-volumes', reason }]);
  }
  if (kept.disks !== undefined) await store.log([{ ...event, name: 'keep-disks', reason: kept.disks }]);
  return kept;
}

function createInstancesLeftError(
  cluster: string,
  instances: readonly InstanceSeen[] | undefined,
  unlistedLaunches: readonly string[],
  attached: readonly string[] = [],
): DeploymentError {
  const left = [
    ...notTerminated(instances ?? []).map(({ id, state }) => `${id} (${state})`),
    ...unlistedLaunches.map((slot) => `the last launch of ${slot}, which EC2 does not list yet`),
    ...attached,
  ];
  const remaining =
    left.length === 0
      ? 'all machines seem to be gone, but there was no time to confirm that'
      : `still there: ${left.join(', ')}`;
  const found = instances === undefined ? 'EC2 did not answer' : remaining;
  return new DeploymentError(
    'InstancesLeft',
    `cluster "${cluster}" was not removed in time: ${found}. Delete the stack again to continue.`,
  );
}

/** The most values that a filter of EC2 takes. */
const MAX_FILTER_VALUES = 200;

/**
 * Lists what is still attached to machines of the cluster, e.g. `eni-1 (attached to i-1)`. EC2 may release interfaces and
 * volumes some time after it has terminated an instance. Until then CloudFormation can't delete them, nor their subnets
 * and security groups.
 * @param instanceIds finds the interfaces of workers, which have no tags
 * @throws ObservationError, AWS's errors
 */
async function listAttachments(
  client: EC2Client,
  cluster: string,
  instanceIds: readonly string[],
): Promise<readonly string[]> {
  const holders = new Map<string, string>();
  for (const { id, attachedTo } of [
    ...(await readInterfaces(client, cluster)),
    // The services' disks are left out, because CloudFormation doesn't delete them, so it needn't wait for them.
    ...(await readEbsVolumes(client, cluster)).filter(({ disk }) => disk === undefined),
  ]) {
    if (attachedTo !== undefined) holders.set(id, attachedTo);
  }
  for (let from = 0; from < instanceIds.length; from += MAX_FILTER_VALUES) {
    const Filters = [{ Name: 'attachment.instance-id', Values: instanceIds.slice(from, from + MAX_FILTER_VALUES) }];
    for await (const { NetworkInterfaces = [] } of paginateDescribeNetworkInterfaces({ client }, { Filters })) {
      for (const { NetworkInterfaceId = '', Attachment } of NetworkInterfaces) {
        if (Attachment?.InstanceId !== undefined) holders.set(NetworkInterfaceId, Attachment.InstanceId);
      }
    }
  }
  return [...holders].map(([id, holder]) => `${id} (attached to ${holder})`);
}
