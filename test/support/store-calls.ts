import type { Lease, PutKind, Store } from '../../lib/aws/store/store.ts';
import type { RecordKind, RecordOf } from '../../lib/cluster/records.ts';

/** A call of one of the store's methods. */
export interface StoreCall {
  /** The method and, if it writes or removes a record of any kind, that kind: `put launches`. */
  readonly name: string;
  readonly given: readonly unknown[];
  /** Makes the call. @default `given` */
  run(changed?: readonly unknown[]): unknown;
}

/** Wraps a store, so that `around` carries out every call. It returns the answer. */
export function aroundCalls(store: Store, around: (call: StoreCall) => unknown): Store {
  return new Proxy(store, {
    get(target, method, receiver) {
      const real: unknown = Reflect.get(target, method, receiver);
      if (typeof real !== 'function') return real;
      return (...given: unknown[]): unknown => {
        const name = method === 'put' || method === 'remove' ? `${method} ${given[1]}` : String(method);
        return around({ name, given, run: (changed = given) => Reflect.apply(real, target, changed) });
      };
    },
  });
}

/** The lease under which a call writes. `undefined`: it needs none, or changes only the lease. */
export function leaseOf({ name, given: [lease] }: StoreCall): Lease | undefined {
  if (name === 'renew' || name === 'release') return undefined;
  const isLease = typeof lease === 'object' && lease !== null && 'owner' in lease && 'fence' in lease;
  return isLease ? Object(lease) : undefined;
}

/** Wraps a store, so that `put` writes the records of one kind in another way. */
export function withPut<K extends PutKind>(
  store: Store,
  kind: K,
  put: (lease: Lease, record: RecordOf<K>) => Promise<void>,
): Store {
  return {
    ...store,
    put(lease, given, record) {
      const any: RecordKind = given;
      // TypeScript can't see that a record of this kind has its type.
      return any === kind ? put(lease, record as unknown as RecordOf<K>) : store.put(lease, given, record);
    },
  };
}

/** Returns an object that hands each call to the object that is current at that moment. All its fields are methods. */
export function forwarding<T extends object>(current: () => T): T {
  const forward =
    (name: string) =>
    (...given: unknown[]) =>
      Object(current())[name](...given);
  return Object(Object.fromEntries(Object.keys(current()).map((name) => [name, forward(name)])));
}
