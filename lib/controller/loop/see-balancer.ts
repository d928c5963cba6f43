import type { Observation } from '../../cluster/seen/observation.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import type { Pass } from './pass.ts';

/** Repairs wait no longer than this for the load balancer. */
const PATIENCE = 5_000;
/** Enough for the targets of 99 services. Urgent work ends this read. */
const PATIENCE_FOR_ALL = 25_000;
/** A read gets this long to return what it has, after it was told to end. */
const LAST_MOMENT = 1_000;

interface Reading extends Pick<Pass, 'side'> {
  readonly deps: Pick<Pass['deps'], 'observeBalancer' | 'clock'>;
  readonly keeper: Pick<Pass['keeper'], 'lease'>;
}

export const BALANCER = 'reading the load balancer';
export const ALL_TARGETS = 'reading all targets of the load balancer';

/** The pass reads the load balancer later, if it has no repair to do. */
export const NOT_READ = { seen: false, reason: 'the last read was slow, and repairs come first' } as const;

/** Reads the load balancer beside EC2, unless that would hold up the pass. */
export async function seeBalancerUnlessSlow(
  pass: Pass,
  ingress: IngressDeployment | undefined,
): Promise<Observation['balancer']> {
  return ingress !== undefined && pass.side.isSlow(BALANCER) ? NOT_READ : await seeBalancer(pass, ingress);
}

/**
 * Reads the load balancer for a limited time. No call starts later.
 * @param urgent without it, the read leaves targets for later rather than wait for AWS's rate limit
 * @returns `undefined` if the cluster has none
 */
export async function seeBalancer(
  { deps: { observeBalancer, clock }, keeper, side }: Reading,
  ingress: IngressDeployment | undefined,
  urgent?: AbortSignal,
): Promise<Observation['balancer']> {
  if (ingress === undefined || observeBalancer === undefined) return undefined;
  const patience = urgent === undefined ? PATIENCE : PATIENCE_FOR_ALL;
  const [ending, answered] = [new AbortController(), new AbortController()];
  const work = urgent === undefined ? BALANCER : ALL_TARGETS;
  const tooLate = { seen: false, reason: `AWS did not answer within ${patience / 1000} s` } as const;
  const late = async () => {
    await clock.sleep(patience - LAST_MOMENT, answered.signal);
    ending.abort('the time is over');
    await clock.sleep(LAST_MOMENT, answered.signal);
    return tooLate;
  };
  const signal = urgent === undefined ? ending.signal : AbortSignal.any([ending.signal, urgent]);
  try {
    const look = { fence: keeper.lease.fence, isHurried: urgent === undefined, signal };
    const seen = await side.timed(work, () => Promise.race([observeBalancer(ingress, look), late()]), urgent);
    if (seen === tooLate) side.fail(work, tooLate.reason);
    return seen ?? { seen: false, reason: `${work} failed` };
  } finally {
    ending.abort('the read is over');
    answered.abort();
  }
}

/** True if AWS was not asked for the targets of some group. */
export function hasPostponed(balancer: Observation['balancer']): boolean {
  return balancer?.seen === true && balancer.value.routes.some(({ unread }) => unread?.isPostponed === true);
}
