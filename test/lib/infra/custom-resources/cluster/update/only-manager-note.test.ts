import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TAG } from '../../../../../../lib/base/names.ts';
import { onlyManagerNote } from '../../../../../../lib/infra/custom-resources/cluster/update/only-manager-note.ts';
import { changeGroup, instanceId, instanceOf, type TestCluster, wholeCluster } from '../../../../../support/cluster.ts';

const ADDRESS = '10.42.0.10';

const noteOf = ({ committed, records }: TestCluster) =>
  onlyManagerNote(committed, { load: async () => ({ committed, records }) });

it('a deployment says when its change has not reached the only manager, and what brings it there', async () => {
  assert.equal(await noteOf(wholeCluster()), undefined);
  const cluster = wholeCluster({ managers: [ADDRESS] });
  const launch = cluster.records.launches.get(ADDRESS) ?? assert.fail();
  const tags = { [TAG.configHash]: instanceOf(cluster, instanceId(1)).configHash ?? assert.fail() };
  cluster.records.launches.set(ADDRESS, { ...launch, request: { ...launch.request, instanceType: 't4g.small', tags } });
  assert.equal(await noteOf(cluster), 'The machine has the declared configuration.');
  changeGroup(cluster, 'managers', { instanceType: 't4g.large' });
  assert.match((await noteOf(cluster)) ?? '', /^NOT IN EFFECT YET.* To accept that, run .*replace 10\.42\.0\.10/);
  const { update } = cluster.committed.spec.groups['managers'] ?? assert.fail();
  changeGroup(cluster, 'managers', { update: { ...update, outage: 'window' } });
  assert.match((await noteOf(cluster)) ?? '', /in the window \(Sun 03:00-06:00 UTC\)/);
});
