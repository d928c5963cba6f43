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
 * Handles CloudFormation's Delete: terminates the machines, unless another custom resource has taken the cluster over.
 * It reads only the cluster's name and whether it has a load balancer, so that it also works after a creation with
 * invalid properties.
 * @returns the volumes with state that no stack deletes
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
 * The physical ID of the custom resource to delete. If CloudFormation has cancelled a creation, it sends a made-up ID
 * (https://github.com/aws/aws-cdk/pull/36951). If the update that is rolled back has added the cluster to the stack,
 * that ID means the resource that created the cluster.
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
 * Why the machines must stay although this custom resource is deleted, or `undefined` if they must go. An update also
 * deletes the former resource of a renamed construct, a replaced one, and a new one whose creation failed. AWS doesn't
 * document whether the stack still lists a replaced one, so the stored `swarm.yaml` also names its resource.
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
  // The creation of this custom resource failed after it had stored its `swarm.yaml`, so the previous version is
  // restored here. CloudFormation sends no request for the older resource that stays, because that has not changed.
  const former = await findLastVersionOfOtherResource(committed, store);
  if (former === undefined) return;
  const restored = await store.commit(committed.version, { ...former, committedAt: clock.now() });
  const why = `version ${restored.version} restores version ${former.version}, because the deployment after it failed`;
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
