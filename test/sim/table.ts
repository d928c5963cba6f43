import type { VirtualClock } from '../../lab/sim/clock.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import type { Clock } from '../../lib/base/clock.ts';
import { withChosenSizes } from '../../lib/cluster/groups/chosen-sizes.ts';
import type { GroupSize } from '../../lib/cluster/records.ts';
import type { ClusterSpec } from '../../lib/spec/spec.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { MemoryTable } from '../support/memory-table/table.ts';
import { forwarding, withPut } from '../support/store-calls.ts';
import type { Invocation } from './invocation.ts';
import type { Declared } from './truth.ts';

export interface Table {
  readonly items: MemoryTable;
  readonly store: Store;
  /** The spec in force, with the sizes that the controller has chosen. */
  declared(): Declared;
  /** Runs an operation in the invocation's own store, which has its clock and remembers what it has read. */
  as<T>(invocation: Invocation, run: () => T): T;
}

/**
 * A cluster's table, in memory.
 * @param spec in force until another one is committed
 * @param changed runs when a spec comes into force, and when the controller has chosen the size of a group
 */
export function createTable(clock: VirtualClock, spec: ClusterSpec, changed: () => void): Table {
  const items = new MemoryTable();
  const open = (own: Clock) => createMemoryStore({ table: items, clock: own, cluster: spec.cluster });
  const ofPeople = open(clock);
  const ofInvocations = new WeakMap<Invocation, Store>();
  let current = ofPeople;
  const memory = forwarding(() => current);
  let committed: Declared = { spec, images: {} };
  const sizes = new Map<string, GroupSize>();
  /** The rules ask for it after every step. */
  let declared: Declared | undefined;
  const watched = withPut(memory, 'sizes', async (lease, size) => {
    await memory.put(lease, 'sizes', size);
    sizes.set(size.group, size);
    declared = undefined;
    changed();
  });
  return {
    items,
    declared() {
      declared ??= withChosenSizes({ committed, records: { sizes } }).committed;
      return declared;
    },
    store: {
      ...watched,
      async commit(based, next) {
        const made = await memory.commit(based, next);
        // The reader derives the hashes of flavors.
        committed = (await memory.version(made.version)) ?? made;
        declared = undefined;
        changed();
        return made;
      },
    },
    as(invocation, run) {
      current = ofInvocations.get(invocation) ?? open(invocation.clock);
      ofInvocations.set(invocation, current);
      try {
        return run();
      } finally {
        current = ofPeople;
      }
    },
  };
}
