import { MINUTE } from '../../../lib/base/time.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import type { DeployedWorld } from './deployed-world.ts';
import type { Roles } from './roles.ts';
import { startTestCluster } from './test-cluster.ts';

/** Deploys into an account with VPC Block Public Access. Returns an answer that doesn't name that cause. */
export async function checkBlockedAccess(
  world: DeployedWorld,
  roles: Roles,
  spec: ClusterSpec,
): Promise<string | undefined> {
  Object.assign(world.region.settings, { publicAccessBlock: 'block-ingress' });
  const cluster = await startTestCluster(world, roles, spec.cluster);
  cluster.setFunctionTime(6 * MINUTE);
  await cluster.request('Create', spec);
  const answer = cluster.failure ?? 'the deployment has succeeded';
  await cluster.stopController();
  return answer.includes('VPC Block Public Access is on in this account') ? undefined : answer;
}
