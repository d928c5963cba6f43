import { ObservationError } from '../../../lib/aws/calls/observation-error.ts';
import type { TargetSeen } from '../../../lib/cluster/seen/balancer-seen.ts';
import { observeBalancer } from '../../../lib/controller/observe/balancer/balancer.ts';
import { readTargets } from '../../../lib/controller/observe/balancer/target-groups.ts';
import type { IngressDeployment } from '../../../lib/spec/spec.ts';
import type { Clients } from '../account.ts';
import type { Asking, Running } from '../service/machines.ts';
import { until } from '../until.ts';

export interface Balancing extends Asking {
  readonly clients: Pick<Clients, 'ssm' | 'balancer'>;
  readonly ingress: IngressDeployment;
  /** Asks the load balancer for a page. @returns the machines that have answered */
  readonly visit: (path: string) => Promise<readonly string[]>;
  readonly managers: readonly [Running, Running, Running];
}

/** For the end of what a check found, if it is not as assumed. */
export const PLEASE_REPORT = 'Please open an issue with this report';

/** Seconds within which AWS must answer a read. */
const ANSWER = 60;

/** The ARN of the target group that the controller has made for the run's service. @throws TooSlowError */
export async function findGroup({ operator, clients, clock, ingress }: Balancing): Promise<string> {
  const { found } = await until(clock, { what: 'AWS lists the target group', seconds: ANSWER }, async () => {
    const balancer = await observeBalancer(clients.balancer, operator.cluster, ingress);
    return balancer.seen ? balancer.value.routes[0]?.targetGroupArn : undefined;
  });
  return found;
}

/**
 * Takes one call, because AWS allows an account ten a second. A throttled call says nothing about the target.
 * @returns `undefined` if AWS lists no such target
 * @throws TooSlowError, AWS's errors
 */
export async function findTarget(
  { clients, clock }: Balancing,
  group: string,
  address: string,
): Promise<TargetSeen | undefined> {
  const { found } = await until(clock, { what: 'AWS lists the targets', seconds: ANSWER }, () =>
    readTargets(clients.balancer, group).catch((error: unknown) => {
      throw error instanceof ObservationError ? (error.cause ?? error) : error;
    }),
  );
  return found.find((target) => target.address === address);
}

/** For example `unhealthy (Target.Timeout)`. */
export function stateOf(target: TargetSeen | undefined): string {
  if (target === undefined) return 'missing';
  return target.reason === undefined ? target.state : `${target.state} (${target.reason})`;
}

/** A load balancer sends requests to its targets in turn. */
const REQUESTS = 6;

/** Sends requests from this computer, as visitors do. @returns the machines whose tasks have answered */
export async function visit(ingress: IngressDeployment, path: string): Promise<readonly string[]> {
  const request = async (): Promise<string> => {
    const options = { headers: { connection: 'close' }, signal: AbortSignal.timeout(2_000) };
    return (await (await fetch(`http://${ingress.dnsName}${path}`, options)).text()).trim();
  };
  const all = await Promise.allSettled(Array.from({ length: REQUESTS }, request));
  // The load balancer's own answers are pages of HTML or text.
  return all.flatMap((one) => (one.status === 'fulfilled' && /^i-[0-9a-f]+$/.test(one.value) ? one.value : []));
}
