import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Operator } from '../../../../../lib/operate/operator.ts';
import { createCliWorld } from '../../../cli/world.ts';
import { DATA, serving } from '../../../controller/plan/disks/with-disk.ts';

for (const code of ['DocumentMissing', 'AccessDeniedException']) {
  it(`volumes restore --from refuses an older cluster before it takes a backup (${code})`, async () => {
    const run: Operator['run'] = async ({ instanceIds }) =>
      new Map(instanceIds.map((id) => [id, { kind: 'failed', code, reason: 'no such document' }]));
    const world = await createCliWorld(serving(), { run });
    const { exit, notes } = await world.runFor(60_000, 'volumes', 'restore', 'staging_data', '--from', DATA, '--yes');
    assert.match(
      notes.join(' ').replaceAll(/ +/g, ' '),
      /(as new as this program|permission denied).* `npx cdk deploy`/,
    );
    const { records } = await world.store.load();
    assert.deepEqual(
      [exit, world.calls.includes('CreateSnapshotCommand'), records.diskOrders?.size ?? 0],
      [code === 'DocumentMissing' ? 1 : 4, false, 0],
    );
  });
}
