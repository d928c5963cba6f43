import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventRecord } from '../../../../../../lib/aws/store/events.ts';
import { whyNotWhole } from '../../../../../../lib/infra/custom-resources/cluster/update/why-not-whole.ts';
import type { CommittedSpec } from '../../../../../../lib/spec/spec.ts';

const committed = { version: 1, committedAt: 100 } as CommittedSpec;
const errorAt = (at: number): EventRecord => ({
  at,
  kind: 'error',
  name: 'Denied',
  subject: 'demo',
  reason: `request ${at}`,
  fence: 1,
});
const store = { events: async () => [errorAt(300), errorAt(200)] };

test('a deployment names the newest error if no pass completes', async () => {
  assert.match(await whyNotWhole(undefined, committed, store), /new configuration; failed: Denied demo: request 300$/);
});

test('the error comes first if passes began to fail later, however much the last status waits for', async () => {
  const waiting = Array.from({ length: 12 }, (_, index) => ({ what: 'its boot', subject: `i-${index}` }));
  const status = { whole: false, at: 150, fence: 1, specVersion: 1, held: [], waiting };
  assert.match(await whyNotWhole(status, committed, store), /^failed: Denied demo: request 300; waiting: /);
});
