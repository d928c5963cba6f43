import type { Operator } from '../../operate/operator.ts';
import { stateRequest } from '../swarm/manager.ts';
import { withSession } from '../swarm/session.ts';
import { readServices, type ServicesRead } from '../swarm/stack-state.ts';

/**
 * Reads all services in a session of its own, with one SSM command. It is not in `stack-state.ts`, because
 * `everswarm config` imports that file, and must not load the AWS SDK.
 * @throws what `withSession` throws
 */
export function readAllServices(operator: Operator): Promise<ServicesRead> {
  return withSession(operator, readServices, { reads: [stateRequest()] });
}
