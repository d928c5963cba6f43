import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterStatus } from '../../../../lib/aws/store/status.ts';
import { buildClusterStatus } from '../../../../lib/controller/loop/status.ts';
import type { Plan } from '../../../../lib/controller/plan/action.ts';

const NOTHING: Plan = { actions: [], held: [], waiting: [], ask: [], askCanWait: false };
const NAMES = { rule: 'names', subject: 'i-1', reason: 'web is missing', until: undefined } as const;
const FACTS = { specVersion: 1, fence: 1, at: 9, strangers: undefined, machines: { missing: [], lost: [] } } as never;

describe('the status of a pass', () => {
  const after = (before: ClusterStatus | undefined, plan: Plan, knowsNetwork: boolean) =>
    buildClusterStatus(plan, true, before, Object.assign({}, FACTS, { knowsNetwork }));

  it('keeps what was held because of the network until a pass asks about it again', () => {
    const found = after(undefined, { ...NOTHING, held: [NAMES, { ...NAMES, rule: 'wave' }] }, true);
    const rules = (status: ClusterStatus) => status.held.map(({ rule }) => rule);
    assert.deepEqual(rules(after(found, NOTHING, false)), ['names']);
    assert.deepEqual(rules(after(found, NOTHING, true)), []);
  });
});
