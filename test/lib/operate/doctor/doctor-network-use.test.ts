import assert from 'node:assert/strict';
import { it } from 'node:test';
import { gatherFacts } from '../../../../lib/operate/doctor/facts.ts';
import { checkNetwork } from '../../../../lib/operate/doctor/machines/check-network.ts';
import { checkData } from '../../../../lib/services/commands/check-data.ts';
import { networkUse } from '../../../support/network-use.ts';
import { createOperateWorld } from '../world.ts';
import { healthyCluster } from './findings.ts';

it('warns before a network refuses a deployment, and calls a full one an error', async () => {
  const { operator } = await createOperateWorld(healthyCluster());
  const facts = await gatherFacts(operator, { alarms: async () => [], declared: undefined, checkData });
  const said = (tasks: number) =>
    checkNetwork({ ...facts, networks: [networkUse({ tasks })] })
      .findings.map(({ severity, what }) => `${severity}: ${what}`)
      .join();
  assert.equal(said(131), '');
  assert.match(said(132), /^warning: the Swarm needs 204 of the 253 IP addresses of the network ingress.*Soon/);
  assert.match(said(166), /^warning: .*Updates and repairs may have to wait/);
  assert.match(said(249), /^error: .*No new task can start/);
});
