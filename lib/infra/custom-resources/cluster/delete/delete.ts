import type { Store } from '../../../../aws/store/store.ts';
import { wakeReconciler } from '../../../../aws/wake.ts';
import { readInstances } from '../../../../controller/observe/ec2/instances.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';
import {
  type DeploymentRequest,
  hasIngress,
  physicalIdPrefix,
  refuseOtherCluster,
} from '../../cloudformation/request.ts';
import { loadStored, readableVersion, type StoredCluster, unreadableSpec } from '../stored.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import type { VerifiedRequest } from '../verify-request.ts';
import { notTerminated } from './instances.ts';
import { type KeptVolumes, NOTHING_KEPT } from './kept-ebs-volumes.ts';
import { removeAddresses } from './remove-addresses.ts';
import { tearDown } from './tear-down.ts';

/**
 * Handles CloudFormation's Delete request: terminates the machines, unless another custom resource has taken the
 * cluster over. It reads only two of the request's properties, the cluster's name and whether there is a load balancer,
 * so that it also works after a creation that failed because of invalid properties.
 * @returns the EBS volumes that stay, because CloudFormation didn't create them
 */
export async function handleDelete(
  request: DeploymentRequest,
  verified: VerifiedRequest,
  tools: DeploymentTools,
  limit: TimeLimit,
): Promise<KeptVolumes> {
  const requestedCluster = request.ResourceProperties['Cluster'];
  const stored = await loadStored(tools.store);
  const id = await findResourceToDelete(request, verified, tools);
  const reason = explainWhyMachinesStay(id, verified, stored);
  if (reason !== undefined) {
    await keepCluster(reason, id, stored.committed, tools);
    return NOTHING_KEPT;
  }
  if (requestedCluster === tools.cluster) {
    const kept = await tearDown(tools, limit);
    // The load balancer's rules are removed after the machines, so that no problem with the rules keeps machines
    // running and costing money.
    if (hasIngress(request.ResourceProperties)) await removeAddresses(tools, limit);
    return kept;
  }
  await refuseLiveCluster(requestedCluster, tools);
  return NOTHING_KEPT;
}

/**
 * Finds the physical ID of the custom resource that a Delete request is for. That is usually the ID in the request. But
 * after CloudFormation has cancelled a resource's creation, it sends a made-up ID
 * (https://github.com/aws/aws-cdk/pull/36951). If that happens in the rollback of the stack update that created the
 * cluster, the request is for the resource that stored the first version of `swarm.yaml`.
 */
async function findResourceToDelete(
  { PhysicalResourceId: id }: DeploymentRequest,
  { isRollback, updatedAt }: VerifiedRequest,
  { store, cluster }: DeploymentTools,
): Promise<string | undefined> {
  if (!isRollback || updatedAt === undefined || id?.startsWith(physicalIdPrefix(cluster))) return id;
  const first = await readableVersion(store, 1);
  return first !== undefined && first.committedAt >= updatedAt ? first.deployment.resource : id;
}

/**
 * Explains why the machines must stay although this custom resource is deleted, or returns `undefined` if they must be
 * terminated. They stay if another custom resource manages the cluster. That happens in a stack update that renames the
 * construct, replaces the resource, or fails to create a new one. AWS doesn't document whether the stack still lists a
 * replaced resource, so the `swarm.yaml` in DynamoDB also records which resource has stored it.
 */
function explainWhyMachinesStay(
  id: string | undefined,
  { isUpdate, other }: VerifiedRequest,
  { committed, unreadable }: StoredCluster,
): string | undefined {
  if (!isUpdate) return undefined;
  if (other !== undefined) return `resource ${other} of the stack now has the cluster, so its machines stay`;
  const deployment = (committed ?? unreadable)?.deployment;
  if (unreadable !== undefined && deployment === undefined) {
    throw unreadableSpec(
      unreadable,
      'The machines stay, because another resource may have them. Run `npx cdk deploy` again',
    );
  }
  const owner = deployment?.resource;
  if (owner === undefined || owner === id) return undefined;
  return `${owner} has replaced ${id}, so the machines stay`;
}

async function keepCluster(
  reason: string,
  id: string | undefined,
  committed: CommittedSpec | undefined,
  tools: DeploymentTools,
): Promise<void> {
  const { store, clock, cluster } = tools;
  const event = { at: clock.now(), subject: cluster, fence: undefined };
  await store.log([{ ...event, kind: 'action', name: 'keep-cluster', reason }]);
  if (committed === undefined || committed.deployment.resource !== id) return;
  // This custom resource has stored the newest `swarm.yaml`, but its creation then failed, and the older custom
  // resource stays. Restore that older resource's version here, because CloudFormation sees no change in the older
  // resource, and so sends no request for it.
  const previousVersion = await findLastVersionOfOtherResource(committed, store);
  if (previousVersion === undefined) return;
  const restored = await store.commit(committed.version, { ...previousVersion, committedAt: clock.now() });
  const why = `version ${restored.version} restores version ${previousVersion.version}, because the deployment after it failed`;
  await store.log([{ ...event, kind: 'spec', name: 'commit', reason: why }]);
  await wakeReconciler(tools, 'everswarm.deployment');
}

/**
 * The newest version of `swarm.yaml` that was stored by a different custom resource than the one that stored `newest`.
 */
async function findLastVersionOfOtherResource(newest: CommittedSpec, store: Store): Promise<CommittedSpec | undefined> {
  for (let version = newest.version - 1; version > 0; version -= 1) {
    const earlier = await store.version(version);
    if (earlier !== undefined && earlier.deployment.resource !== newest.deployment.resource) return earlier;
  }
  return undefined;
}

/**
 * Refuses a Delete request that names another cluster than this Lambda function's, if that cluster has machines. The
 * function never creates a custom resource for another cluster, so this only guards against mistakes.
 */
async function refuseLiveCluster(requestedCluster: unknown, { ec2, cluster }: DeploymentTools): Promise<void> {
  if (
    typeof requestedCluster !== 'string' ||
    notTerminated((await readInstances(ec2, requestedCluster)).instances).length === 0
  )
    return;
  refuseOtherCluster([requestedCluster], cluster);
}
