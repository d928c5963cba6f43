import { createDynamoStore } from '../../lib/aws/store/dynamo/dynamo.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import type { Clock } from '../../lib/base/clock.ts';
import { MemoryTable } from './memory-table/table.ts';

interface MemoryStoreOptions {
  readonly clock: Clock;
  readonly cluster?: string;
  /** Pass one to read and write its items, or to share it between stores. @default an empty one */
  readonly table?: MemoryTable;
}

/** Counted instead of drawn, so that simultaneous events have the same order in each run. */
let ids = 0;

/** The real store on a table in memory. */
export function createMemoryStore({ clock, cluster = 'memory', table = new MemoryTable() }: MemoryStoreOptions): Store {
  const idFactory = () => String(ids++).padStart(12, '0');
  return createDynamoStore({ client: table.client, table: 'memory', cluster, clock, idFactory });
}
