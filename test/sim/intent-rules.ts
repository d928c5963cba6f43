import type { Store } from '../../lib/aws/store/store.ts';
import { aroundCalls, leaseOf, withPut } from '../support/store-calls.ts';

/**
 * Rules for the order of writes and effects: the controller records a launch before it requests it, and writes nothing
 * under a lease that another invocation has taken over. Watches the table itself, so that calls with a lost answer
 * count too.
 */
export class IntentRules {
  readonly #report: (rule: string, what: string) => void;
  readonly #intended = new Set<string>();
  #newestFence = 0;

  constructor(report: (rule: string, what: string) => void) {
    this.#report = report;
  }

  watch(store: Store): Store {
    const fenced = aroundCalls(store, async (call) => {
      const newest = this.#newestFence;
      const answer = await call.run();
      const { fence } = leaseOf(call) ?? { fence: newest };
      if (fence < newest) {
        this.#report('writes-are-fenced', `${call.name} writes under fence ${fence}, but the newest is ${newest}`);
      }
      return answer;
    });
    const recording = withPut(fenced, 'launches', async (lease, record) => {
      await fenced.put(lease, 'launches', record);
      this.#intended.add(record.request.clientToken);
    });
    return {
      ...recording,
      acquire: async (owner) => {
        const acquisition = await store.acquire(owner);
        if (acquisition.acquired) this.#newestFence = Math.max(this.#newestFence, acquisition.lease.fence);
        return acquisition;
      },
    };
  }

  /** A call is about to take effect. */
  called(invocation: string, name: string, input: object): void {
    // An instance without a boot script becomes no machine. `stories/ebs-key.test.ts` counts these.
    if (name !== 'RunInstances' || !('UserData' in input)) return;
    const token: unknown = Reflect.get(input, 'ClientToken');
    if (typeof token === 'string' && this.#intended.has(token)) return;
    this.#report('intent-before-effect', `${invocation} launches with a token that is in no launch record`);
  }
}
