import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { SECOND } from '../../../../base/time.ts';
import { backoff } from '../../../../base/waiting.ts';
import { slotOfLogicalId } from '../../../../cluster/groups/groups.ts';
import type { InstanceSeen } from '../../../../cluster/seen/observation.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import { readInstances } from '../../../../controller/observe/ec2/instances.ts';
import { readInterfaces } from '../../../../controller/observe/ec2/interfaces.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';
import { ifAvailable } from '../../if-available.ts';
import { pollWithinLimit } from '../poll-within-limit.ts';
import { launchedSlots } from '../stored.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import type { RemovedParts } from '../update/removed-parts.ts';
import { isAfterCommit, whyNotWhole } from '../update/why-not-whole.ts';
import { pendingLaunches } from './pending-launches.ts';

const PAUSES = backoff({ first: SECOND, factor: 1.25, max: 5 * SECOND });

/**
 * Waits until the controller has terminated, one at a time, the machines of the groups and fixed IP addresses (logical
 * IDs) that `swarm.yaml` no longer declares. CloudFormation deletes their interfaces, addresses, volumes and roles
 * right after the response, even if a machine still uses them.
 *
 * The check counts only once the controller has run with the new `swarm.yaml`, because it may launch machines until
 * then.
 * @throws DeploymentError `StillThere` with what is left and why, when the time is up
 */
export async function awaitRemoval(
  dropped: RemovedParts,
  committed: CommittedSpec,
  tools: DeploymentTools,
  limit: TimeLimit,
): Promise<void> {
  const { store, clock, cluster } = tools;
  let status: Awaited<ReturnType<typeof store.status>>;
  let left: readonly string[] | undefined;
  const checkRemoved = async (): Promise<true | undefined> => {
    status = await store.status();
    if (!isAfterCommit(status, committed)) return undefined;
    left = await listStillInUse(dropped, committed, tools);
    return left?.length === 0 || undefined;
  };
  if (await pollWithinLimit(checkRemoved, { clock, interval: PAUSES }, limit)) return;

  const found = left === undefined ? 'it is unknown what is left' : `still in use: ${left.join(', ')}`;
  const why = await whyNotWhole(status, committed, store);
  throw new DeploymentError(
    'StillThere',
    `cluster "${cluster}" could not remove in time what its spec no longer declares; ${found}. Cause: ${why}. ` +
      'CloudFormation has deleted nothing. Fix the cause, then run `npx cdk deploy` again.',
  );
}

/**
 * Lists the machines, interfaces and volumes that `swarm.yaml` no longer declares but that are still in use. Returns
 * `undefined` if AWS can't say for now.
 */
function listStillInUse(
  dropped: RemovedParts,
  committed: CommittedSpec,
  { ec2, cluster, store, clock }: DeploymentTools,
): Promise<readonly string[] | undefined> {
  return ifAvailable(async () => {
    const [{ instances }, interfaces, volumes, { records }] = await Promise.all([
      readInstances(ec2, cluster),
      readInterfaces(ec2, cluster),
      readEbsVolumes(ec2, cluster),
      store.load(),
    ]);
    const isDropped = ({ logicalId, group }: Pick<InstanceSeen, 'logicalId' | 'group'>): boolean =>
      logicalId === undefined ? dropped.groups.has(group ?? '') : dropped.logicalIds.has(logicalId);
    const listed = new Set(instances.map(({ id }) => id));
    const stillAttached = [...interfaces, ...volumes].filter(
      ({ logicalId, attachedTo }) => logicalId !== undefined && dropped.logicalIds.has(logicalId) && attachedTo,
    );
    const launched = launchedSlots(records);
    const unlistedLaunches = pendingLaunches(records, {
      listed,
      sentUntil: committed.committedAt,
      now: clock.now(),
    }).filter(
      (slot) =>
        dropped.groups.has(launched.get(slot)?.group ?? '') ||
        [...dropped.logicalIds].some((id) => slot === slotOfLogicalId(id)),
    );
    return [
      ...instances
        .filter((instance) => instance.state !== 'terminated' && isDropped(instance))
        .map(({ id, state, logicalId, group }) => `${id} of ${logicalId ?? group} (${state})`),
      ...stillAttached.map(({ id, attachedTo }) => `${id} (attached to ${attachedTo})`),
      ...unlistedLaunches.map((slot) => `the last launch of ${slot}`),
    ];
  });
}
