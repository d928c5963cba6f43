import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { ACTIONS } from '../../../../lib/controller/plan/action-table.ts';
import { DISK_ACTIONS } from '../../../../lib/controller/plan/disks/action-table.ts';
import { plan } from '../../../../lib/controller/plan/plan.ts';
import { anyCluster } from '../../../support/any-cluster.ts';
import { anyClusterWithDisks } from '../../../support/any-disks.ts';
import { planInput, type TestCluster } from '../../../support/cluster.ts';
import { keysOf } from '../../../support/keys-of.ts';

/** The seed is fixed, so that the rarest kind always appears. */
async function kindsIn(any: fc.Arbitrary<TestCluster>, numRuns: number): Promise<ReadonlySet<string>> {
  const clusters = await fc.sample(any, { numRuns, seed: 1 });
  return new Set(clusters.flatMap((cluster) => plan(planInput(cluster)).actions.map(({ kind }) => kind)));
}

describe('the clusters that the properties draw', () => {
  it('lead to every kind of action', async () => {
    // `backups.test.ts` and `test/sim/outages` have the last four.
    const others = [...keysOf(DISK_ACTIONS), 'expireSnapshots', 'prepareOutage', 'recordOutage', 'closeOutage'];
    // `repair/starts.test.ts` has these.
    others.push('recordStartRepair', 'forgetStartRepair');
    // `test/sim/stories/grown-volumes.test.ts` has this one.
    others.push('growFileSystem');
    // `test/sim/amis` has this one.
    others.push('recordTrial');
    // `test/sim/stories/ebs-key.test.ts` has these.
    others.push('tryKey', 'endKeyTrial');
    // `addresses/guards.test.ts` has this one.
    others.push('guardAddress');
    const all = keysOf(ACTIONS).filter((kind) => !others.includes(kind));
    assert.deepEqual([...(await kindsIn(anyCluster, 4_000))].sort(), all.sort());
  });

  it('lead to every kind of step for disks', async () => {
    const reached = await kindsIn(anyClusterWithDisks, 1_500);
    assert.deepEqual(
      keysOf(DISK_ACTIONS).filter((kind) => !reached.has(kind)),
      [],
    );
  });
});
