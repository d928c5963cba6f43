import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { createSimulatedFleet } from '../../../lab/machines/simulated/fleet.ts';
import { createDynamoDbService } from '../../../lab/region/dynamodb/service.ts';
import type { Directory } from '../../../lab/region/iam/directory.ts';
import { enforcePermissions } from '../../../lab/region/permissions/permissions.ts';
import { createRegion } from '../../../lab/region/region.ts';
import { createDynamoStore } from '../../../lib/aws/store/dynamo/dynamo.ts';
import type { Lease, Store } from '../../../lib/aws/store/store.ts';
import { systemClock } from '../../../lib/base/system-clock.ts';
import { LEASED_WRITES, RECORD_SAMPLES } from '../../lib/aws/store/record-samples.ts';
import { nextSpec } from '../../lib/aws/store/records.ts';
import { createTableCommand } from '../../support/dynamodb.ts';
import type { FunctionRole } from './roles.ts';

const AT = { account: '123456789012', region: 'us-east-1' };

export interface StoreCheck {
  /**
   * Calls each method once with the function's credentials. Returns the first error.
   * @param cluster the cluster whose items it writes. @default a new one for each run
   */
  run(fn: FunctionRole, methods: ReadonlySet<string>, cluster?: string): Promise<string | undefined>;
  stop(): Promise<void>;
}

/** Runs the DynamoDB store on the lab's DynamoDB, which enforces the policies in the directory. */
export async function createStoreCheck(directory: Directory, table: string): Promise<StoreCheck> {
  const random = Math.random;
  const fleet = createSimulatedFleet({ clock: systemClock, random });
  const region = createRegion({ context: { clock: systemClock, random, ...AT, zones: ['us-east-1a'] }, fleet });
  enforcePermissions(region, directory);
  const service = createDynamoDbService(region.context);
  region.register(service);
  const options = { region: AT.region, requestHandler: region.requestHandler(), maxAttempts: 1 };
  const administrator = new DynamoDBClient({ ...options, credentials: { accessKeyId: 'A', secretAccessKey: 'A' } });
  await administrator.send(createTableCommand(table));
  let runs = 0;
  return {
    async run({ name, role }, methods, cluster = `run-${++runs}`) {
      const credentials = region.credentials.issue({ kind: 'function', name, role }, 3_600_000);
      const client = DynamoDBDocumentClient.from(new DynamoDBClient({ ...options, credentials }));
      const store = createDynamoStore({ client, table, cluster, clock: systemClock });
      try {
        await callAll(store, methods);
        return undefined;
      } catch (error) {
        return String(error);
      }
    },
    stop: () => service.stop(),
  };
}

/** @throws Error if a method is missing in `CALLS`, or if a call fails */
async function callAll(store: Store, methods: ReadonlySet<string>): Promise<void> {
  const missing = [...methods].filter((name) => !Object.hasOwn(CALLS, name));
  if (missing.length > 0) throw new Error(`Add ${missing.join(', ')} to CALLS in test/lab/permissions/store-check.ts.`);
  const lease = methods.has('acquire') ? await leaseOf(store) : NO_LEASE;
  for (const [name, call] of Object.entries(CALLS)) if (methods.has(name)) await call(store, lease);
}

/** For functions that never acquire the lease. */
const NO_LEASE: Lease = { owner: 'none', fence: 0 };

async function leaseOf(store: Store): Promise<Lease> {
  const acquired = await store.acquire('store-check');
  if (!acquired.acquired) throw new Error('another owner has the lease');
  return acquired.lease;
}

/** A call of each method of the store, in an order in which each can succeed. */
const CALLS: Readonly<Record<string, (store: Store, lease: Lease) => Promise<unknown>>> = {
  acquire: async () => undefined,
  wake: (store) => store.wake(),
  commit: (store) => store.commit(0, nextSpec()),
  load: (store) => store.load(),
  version: (store) => store.version(1),
  renew: (store, lease) => store.renew(lease),
  ...Object.fromEntries(LEASED_WRITES),
  setRolloutPause: (store) => store.setRolloutPause('workers', undefined),
  setPause: (store) => store.setPause(undefined),
  setRetry: (store) => store.setRetry({ by: 'ada', generations: { '10.42.0.10': 8 } }),
  setOrder: async (store) => {
    await store.setOrder('i-1', { instanceId: 'i-1', what: 'drain', by: 'ada', reason: 'r', at: 1 });
    await store.setOrder('i-1', undefined);
  },
  setDiskOrder: async (store) => {
    await store.setDiskOrder('shop_data', { volume: 'shop_data', what: 'release', by: 'ada', at: 1 });
    await store.setDiskOrder('shop_data', undefined);
  },
  setRecovery: (store) => store.setRecovery(RECORD_SAMPLES.recovery.record),
  status: (store) => store.status(),
  log: (store) =>
    store.log([{ at: Date.now(), kind: 'woken', name: 'wake', subject: 'x', reason: 'x', fence: undefined }]),
  putRevised: (store) => store.putRevised('scaling', { revision: 1, services: [] }, []),
  putWatch: (store) => store.putWatch({ revision: 1, services: [] }, []),
  events: (store) => store.events(10),
  stackEvents: (store) => store.stackEvents(),
  inventory: (store) => store.inventory('shop'),
  foundData: (store) => store.foundData('shop_web'),
  putFoundData: (store) => store.putFoundData('shop_web', []),
  putInventory: (store) => store.putInventory('shop', { services: [], disks: [] }),
  unsent: (store) => store.unsent(),
  removeUnsent: (store) => store.removeUnsent(['x']),
  release: async (store, lease) => store.release(lease, (await store.renew(lease)).wanted),
};
