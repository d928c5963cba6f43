import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { ServiceError } from '../../../../../lab/region/protocol/service-error.ts';
import type { ClusterStatus } from '../../../../../lib/aws/store/status.ts';
import { MINUTE } from '../../../../../lib/base/time.ts';
import { run, runScenario } from '../../../../sim/planted/scenario.ts';
import { specOf } from '../../../../sim/spec.ts';
import type { World } from '../../../../sim/world.ts';
import { variants } from '../../../../support/variants.ts';
import { createDeployWorld } from '../../deploy-world.ts';

/** What the real controller stores while AWS refuses this call for a new site, and once AWS accepts the call again. */
async function recordStatuses(call: string): Promise<ClusterStatus[]> {
  const statuses: ClusterStatus[] = [];
  const story = async (world: World) => {
    const calls = world.region.internals.balancerOperations;
    const refuse = () => {
      throw new ServiceError('AccessDenied', 'not you', 403);
    };
    const site = { name: 'site', labels: { 'everswarm.host': 'site.example.com' }, ports: [{ target: 80 }] };
    void world.fleet.swarm.createService(world.truth.live()[0]?.id ?? '', { ...site, replicas: 1 });
    for (const answer of [refuse, calls[call]]) {
      Object.assign(calls, { [call]: answer });
      await run(world, 4 * MINUTE);
      statuses.push((await world.store.status()) ?? assert.fail());
    }
  };
  await runScenario(1, {}, story, { ...specOf(1, 0), ingress: {} });
  return statuses;
}

async function createWorld({ held }: ClusterStatus = assert.fail()) {
  const world = await createDeployWorld({ balancer: () => [] });
  const status = { whole: false, at: world.clock.now(), fence: 1, specVersion: 1, held, waiting: [] };
  await world.write((lease) => world.store.putStatus(lease, status));
  return world;
}

async function deploy(status: ClusterStatus | undefined): Promise<string> {
  const { notes } = await (await createWorld(status)).deploy('--timeout', '30s');
  return notes.join('\n');
}

for (const call of ['CreateRule', ...variants('CreateTargetGroup', 'RegisterTargets')]) {
  describe(`if AWS refuses the controller's ${call}`, () => {
    let [refused, recovered]: (ClusterStatus | undefined)[] = [];
    before(async () => {
      [refused, recovered] = await recordStatuses(call);
    });

    it("deploy shows AWS's error while it waits, and in its own error", async () => {
      const notes = await deploy(refused);
      assert.match(notes, /^shop_web: .*AccessDenied.*not you/m);
      assert.match(notes, /^error: shop runs, .*AccessDenied.*not you/m);
    });

    it("ps shows AWS's error", async () => {
      const { out, notes } = await (await createWorld(refused)).runFor(MINUTE, 'ps', '--all');
      assert.match([...out, ...notes].join('\n'), /not you/);
    });

    it('deploy no longer shows the error after its cause is fixed', async () => {
      const notes = await deploy(recovered);
      assert.match(notes, /has not changed the load balancer yet/);
      assert.doesNotMatch(notes, /not you/);
    });
  });
}
