import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { measureRepair } from '../../lab/demo/heal.ts';
import { withoutJava } from '../support/computer.ts';
import { FLEET, sharedCluster } from './deployed-cluster.ts';

/** Tests the whole product. `heal.long.test.ts` has more faults. */
describe(`a deployed cluster on ${FLEET} machines`, { skip: withoutJava() }, () => {
  const { get, lastTests } = sharedCluster('faults');

  it("replaces the leader's machine and keeps its node, address and volume", async () => {
    const { stage, progress } = get();
    const { sameNodeId, sameAddress, sameVolume } = await measureRepair(stage, 'kill-leader', progress);
    assert.deepEqual(
      { sameNodeId, sameAddress, sameVolume },
      { sameNodeId: true, sameAddress: true, sameVolume: true },
    );
  });

  lastTests();
});
