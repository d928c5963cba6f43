import { type BalancerCalls, BalancerPace } from '../../aws/calls/balancer-pace.ts';
import type { BalancerSeen } from '../../cluster/seen/balancer-seen.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import { type ReaderParts, readBalancer, refreshTargets } from '../observe/balancer/reader.ts';
import type { Action } from '../plan/action.ts';
import type { ActionOutcome } from '../plan/action-outcome.ts';

/** How a pass reads the load balancer. */
export interface BalancerLook {
  /** Of the lease. */
  readonly fence: number;
  readonly isHurried: boolean;
  readonly signal: AbortSignal;
}

/** The controller's share of the account's 10 calls a second. The rest is for the command line and other programs. */
const CALLS_PER_SECOND = 6;
const READ_AGAIN = 20;

/** Keeps the reads and the actions of one invocation within the load balancer's rate limits. */
export class BalancerAccess {
  readonly #parts: ReaderParts;

  constructor(parts: Omit<ReaderParts, 'pace' | 'again'>) {
    this.#parts = { ...parts, pace: new BalancerPace(parts.clock, CALLS_PER_SECOND), again: READ_AGAIN };
  }

  observe(ingress: IngressDeployment, { fence, ...options }: BalancerLook): Promise<Sighting<BalancerSeen>> {
    this.#parts.memory.continueAt(fence);
    return readBalancer(this.#parts, ingress, options);
  }

  refreshTargets(seen: BalancerSeen, signal: AbortSignal): Promise<BalancerSeen> {
    return refreshTargets(this.#parts, seen, signal);
  }

  /** Performs an action when its calls are within the limits. The next pass reads its target groups again. */
  async around(action: Action, perform: () => Promise<ActionOutcome>): Promise<ActionOutcome> {
    const use = useOf(action);
    if (use === undefined) return await perform();
    const { pace, memory } = this.#parts;
    await pace.turn(use.calls);
    // Also before, because Lambda may end the invocation in between and use the process again.
    memory.forgetTargets(use.groups);
    try {
      return await perform();
    } finally {
      memory.forgetTargets(use.groups);
    }
  }
}

/** The calls that an action usually makes, and the known target groups that it changes. */
function useOf(action: Action): { readonly calls: BalancerCalls; readonly groups: readonly string[] } | undefined {
  switch (action.kind) {
    case 'openAddress':
      return {
        calls: { reads: 1, registrations: 1, changes: action.seen ? 2 : 3 },
        groups: action.seen ? [action.seen.targetGroupArn] : [],
      };
    case 'closeAddress':
      return { calls: { reads: 3, changes: 2 }, groups: [action.seen.targetGroupArn] };
    case 'guardAddress':
      return { calls: { changes: action.changes.length }, groups: [] };
    case 'orderAddresses':
      return { calls: { changes: 1 }, groups: [] };
    case 'removeStrayRules':
      return { calls: { changes: action.ruleArns.length }, groups: [] };
    case 'registerManager':
    case 'deregisterManager':
      return {
        calls: { registrations: action.targets.length },
        groups: action.targets.map((one) => one.targetGroupArn),
      };
    default:
      return undefined;
  }
}
