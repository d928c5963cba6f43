import type { Stack } from '../../../lab/cloudformation/stack/stack.ts';
import { systemClock } from '../../../lib/base/system-clock.ts';
import { EVERSWARM_VERSION } from '../../../lib/base/version.ts';
import { handleVersionRequest } from '../../../lib/infra/custom-resources/version/handle-version.ts';
import { ANSWERS, request } from '../../lib/infra/custom-resources/cluster/requests.ts';
import type { DeployedWorld } from './deployed-world.ts';
import type { FunctionRole } from './roles.ts';

/** Lets the function with the role accept a deployment of this version. Returns why it can't. */
export async function checkVersion(
  world: DeployedWorld,
  { name, role }: FunctionRole,
  { id }: Stack,
): Promise<string | undefined> {
  const { ssm, cloudformation } = world.clientsOf({ kind: 'function', name, role });
  const outcome = await handleVersionRequest({
    event: { ...request('Create', { Cluster: 'demo', Version: EVERSWARM_VERSION }), StackId: id },
    clock: systemClock,
    put: async () => 200,
    answerHosts: ANSWERS,
    ssm,
    cloudformation,
  });
  return outcome.status === 'FAILED' ? outcome.reason : undefined;
}
