import { MINUTE } from '../../../base/time.ts';
import type { TargetSeen } from '../../../cluster/seen/balancer-seen.ts';

/** The tags of a rule or target group are cached this long, because only people change them. */
const TAGS_LIFETIME = 10 * MINUTE;
/**
 * Target groups are read again in the order of their last read, oldest first. A group with an unhealthy target counts
 * as this much older, so that its turn comes sooner.
 */
const UNHEALTHY_HEAD_START = 2 * MINUTE;

interface CacheEntry<T> {
  readonly value: T;
  /** When the value was read, by the monotonic clock. */
  readonly at: number;
}

/** Caches what earlier reads of the load balancer found, by ARN. The cache may live as long as the Lambda process. */
export class BalancerMemory {
  readonly #services = new Map<string, CacheEntry<string>>();
  readonly #targets = new Map<string, CacheEntry<readonly TargetSeen[]>>();
  /**
   * The reads of targets that are under way, by target group. Each read stores its own symbol here, and caches its
   * result only if that symbol is still there when the answer arrives.
   */
  readonly #reading = new Map<string, symbol>();
  #fence: number | undefined;

  /**
   * Forgets all cached targets if another process has had the controller's lock meanwhile, because it may have changed
   * them. `fence` grows by one each time the lock is taken.
   */
  continueAt(fence: number): void {
    if (fence !== this.#fence && fence - 1 !== this.#fence) this.forgetTargets([...this.#targets.keys()]);
    this.#fence = fence;
  }

  /** Forgets expired tags, and the targets of all target groups except the given ones. */
  keep(groupArns: readonly string[], now: number): void {
    for (const [arn, { at }] of this.#services) if (now - at >= TAGS_LIFETIME) this.#services.delete(arn);
    this.forgetTargets([...this.#targets.keys()].filter((arn) => !groupArns.includes(arn)));
  }

  /** The ID of the service that one of the cluster's rules or target groups belongs to. */
  serviceOf(arn: string): string | undefined {
    return this.#services.get(arn)?.value;
  }

  noteService(arn: string, serviceId: string, now: number): void {
    this.#services.set(arn, { value: serviceId, at: now });
  }

  /** The cached targets of a target group. @param since ignores a read from before this time of the monotonic clock */
  targetsOf(groupArn: string, since = -Infinity): readonly TargetSeen[] | undefined {
    const read = this.#targets.get(groupArn);
    return read !== undefined && read.at >= since ? read.value : undefined;
  }

  /**
   * Drops a group's cached targets, and caches what `read` finds. If the group is forgotten during the read, the answer
   * is not cached, because it may be from before a change.
   */
  async readTargets(groupArn: string, now: number, read: () => Promise<readonly TargetSeen[]>): Promise<void> {
    this.#targets.delete(groupArn);
    await this.refreshTargets(groupArn, now, read);
  }

  /**
   * Whether the caller may refresh a target group's cached targets from AWS. False if the cache has no targets for the
   * group, because then another read is already under way, or an action of the controller is changing the targets.
   */
  mayRefresh(groupArn: string): boolean {
    return this.#targets.has(groupArn);
  }

  /**
   * Replaces a target group's cached targets by those that `read` finds. Until the answer arrives, the previous targets
   * stay in the cache.
   */
  async refreshTargets(groupArn: string, now: number, read: () => Promise<readonly TargetSeen[]>): Promise<void> {
    const token = Symbol(groupArn);
    this.#reading.set(groupArn, token);
    const value = await read();
    if (this.#reading.get(groupArn) !== token) return;
    this.#reading.delete(groupArn);
    this.#targets.set(groupArn, { value, at: now });
  }

  forgetTargets(groupArns: readonly string[]): void {
    for (const arn of groupArns) {
      this.#targets.delete(arn);
      this.#reading.delete(arn);
    }
  }

  /** Lists the target groups with cached targets, beginning with the group that most needs another read. */
  inTurn(): readonly string[] {
    const rank = ({ value, at }: CacheEntry<readonly TargetSeen[]>) =>
      value.every(({ state }) => state === 'healthy') ? at : at - UNHEALTHY_HEAD_START;
    return [...this.#targets].sort(([, a], [, b]) => rank(a) - rank(b)).map(([arn]) => arn);
  }
}
