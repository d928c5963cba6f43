import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describeProcessorRisk, describeZoneRisk } from '../../../../lib/spec/groups/layout-risks.ts';
import { parseSpec } from '../../../../lib/spec/parse.ts';

const specOf = (managers: string, more = '', zones = 3) =>
  parseSpec(`cluster: demo
network: { cidr: 10.42.0.0/16, zones: ${zones} }
groups:
  managers: { flavor: swarm-manager, instanceType: t3.small, allocation: { logicalIds: [${managers}] } }
  ${more}`);
const CROWDED = '10.42.0.10, 10.42.0.11, 10.42.0.12';
const WORKER = 'data: { flavor: swarm-worker, allocation: { logicalIds: [10.42.1.10] } }';

it('proposes free addresses in three zones, and keeps the manager that exists', () => {
  const better = '10.42.0.12, 10.42.1.11, 10.42.2.10';
  assert.equal(
    describeZoneRisk(specOf(CROWDED, WORKER), specOf('10.42.0.12'))?.split('\n')[1],
    `logicalIds: [${better}]`,
  );
  assert.equal(describeZoneRisk(specOf(better, WORKER)), undefined);
  assert.match(describeZoneRisk(specOf(CROWDED, '', 2)) ?? '', /two zones/);
});

it('warns of the default processor beside another one, when it is new', () => {
  const mixed = specOf('10.42.0.10', WORKER);
  assert.match(
    describeProcessorRisk(mixed, specOf('10.42.0.10')) ?? '',
    /"data" \(t4g.small\) is arm64.*\n.*t3.small$/,
  );
  assert.equal(describeProcessorRisk(mixed, mixed), undefined);
});
