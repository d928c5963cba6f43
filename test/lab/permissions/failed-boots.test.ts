import assert from 'node:assert/strict';
import { it } from 'node:test';
import { declared, templateOf } from '../../lib/infra/constructs/synth.ts';
import { createDeployedWorld } from './deployed-world.ts';
import { rolesOf } from './roles.ts';
import { startTestCluster } from './test-cluster.ts';

const spec = declared(`
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`);
const template = templateOf({ spec }).toJSON();

for (const [amiFlaw, cause] of [
  ['hangs-boot', /at the step "closing the Swarm's ports"/],
  ['breaks-docker', /both as a flag/],
  ['ignores-user-data', /cloud-init has probably not started it/],
] as const) {
  for (const agentRefusals of amiFlaw === 'breaks-docker' ? [0, Infinity] : [Infinity]) {
    it(`a first deployment names the cause: ${amiFlaw}, ${agentRefusals} refusals of the agent`, async () => {
      const world = await createDeployedWorld({});
      Object.assign(world.region.settings, { amiFlaw, agentRefusals });
      const cluster = await startTestCluster(world, rolesOf(await world.provision(template, 'Everswarm-demo')), 'demo');
      await cluster.request('Create', spec);
      assert.match(cluster.failure ?? '', cause);
      await cluster.stopController();
    });
  }
}
