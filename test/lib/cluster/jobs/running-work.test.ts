import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MINUTE } from '../../../../lib/base/time.ts';
import { Cluster } from '../../../../lib/cluster/cluster.ts';
import { limitNewRuns } from '../../../../lib/cluster/jobs/running-work.ts';
import { declaredHash, planInput, wholeCluster } from '../../../support/cluster.ts';
import { recorded } from '../../controller/plan/disks/with-disk.ts';
import { inOperation, M2, M3 } from '../../controller/plan/planned.ts';
import { outdate } from '../../controller/plan/worlds.ts';

it("while services leave a disk's machine, only jobs start for which its drain will wait", () => {
  const minutesAllowed = (minutesLeft: number, instanceId: string) => {
    const cluster = wholeCluster();
    cluster.now = Date.UTC(2026, 0, 4, 6) - minutesLeft * MINUTE;
    outdate(cluster, 'managers');
    recorded(cluster, { state: 'used', diskId: 'vol-a', home: '10.42.1.10' });
    const refreshedTo = declaredHash(cluster, 'managers');
    cluster.records.imageChecks.set('managers', { group: 'managers', at: cluster.now, refreshedTo });
    inOperation(cluster, instanceId, 'rolling');
    const list = { services: [], total: 0, hasAllSuspects: true };
    return limitNewRuns(new Cluster(planInput(cluster)), [], list).maxDuration / MINUTE;
  };
  assert.deepEqual([minutesAllowed(100, M2), minutesAllowed(15, M2), minutesAllowed(15, M3)], [15, 2, Infinity]);
});
