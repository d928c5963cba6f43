import assert from 'node:assert/strict';
import type { Store } from '../../lib/aws/store/store.ts';

/** Adds `volumes.backup.copyTo` to the spec in force. */
export async function declareCopies(store: Store, copyTo = 'us-west-2'): Promise<void> {
  const { version, spec, ...rest } = (await store.load()).committed ?? assert.fail('the table has no spec');
  await store.commit(version, { ...rest, spec: { ...spec, volumes: { backup: { every: '24h', keep: 7, copyTo } } } });
}
