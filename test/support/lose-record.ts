import type { Store } from '../../lib/aws/store/store.ts';

/**
 * Removes the record of a volume and its order from the table.
 * @param before runs when the loss is certain
 * @returns false if the controller has the lease
 */
export async function loseRecord(store: Store, volume: string, before?: () => Promise<void>): Promise<boolean> {
  const taken = await store.acquire('mishap');
  if (!taken.acquired) return false;
  await before?.();
  await store.remove(taken.lease, 'disks', volume);
  await store.remove(taken.lease, 'diskOrders', volume);
  await store.release(taken.lease, taken.wanted);
  return true;
}

/** Dates the last check of the backups back, so that a new one is due. @returns as `loseRecord` */
export async function hurryBackupCheck(store: Store, at = 0): Promise<boolean> {
  const taken = await store.acquire('mishap');
  if (!taken.acquired) return false;
  const { backupCheck } = (await store.load()).records;
  await store.put(taken.lease, 'backupCheck', { volumes: {}, ...backupCheck, at });
  await store.release(taken.lease, taken.wanted);
  return true;
}
