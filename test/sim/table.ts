import type { VirtualClock } from '../../lab/sim/clock.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import { withChosenSizes } from '../../lib/cluster/groups/chosen-sizes.ts';
import type { GroupSize } from '../../lib/cluster/records.ts';
import type { ClusterSpec } from '../../lib/spec/spec.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { MemoryTable } from '../support/memory-table/table.ts';
import { withPut } from '../support/store-calls.ts';
import type { Invocation } from './invocation.ts';
import type { Declared } from './truth.ts';

export interface Table {
  readonly items: MemoryTable;
  readonly store: Store;
  /** The spec in force, with the sizes that the controller has chosen. */
  declared(): Declared;
  /** Runs an operation with the invocation's clock, because leases are written with it. */
  as<T>(invocation: Invocation, run: () => T): T;
}

/**
 * A cluster's table, in memory.
 * @param spec in force until another one is committed
 * @param changed runs when a spec comes into force, and when the controller has chosen the size of a group
 */
export function createTable(clock: VirtualClock, spec: ClusterSpec, changed: () => void): Table {
  const current = { skew: 0 };
  const items = new MemoryTable();
  const memory = createMemoryStore({
    table: items,
    clock: { ...clock, now: () => clock.now() + current.skew },
    cluster: spec.cluster,
  });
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
      current.skew = invocation.skew;
      try {
        return run();
      } finally {
        current.skew = 0;
      }
    },
  };
}
