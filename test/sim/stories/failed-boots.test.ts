import assert from 'node:assert/strict';
import { it } from 'node:test';
import { HOUR, MINUTE } from '../../../lib/base/time.ts';
import { specOf } from '../spec.ts';
import { createWorld } from '../world.ts';

for (const [amiFlaw, agent, cause] of [
  ['hangs-boot', 'connects', /closing the Swarm's ports/],
  ['ignores-user-data', 'connects', /not been started by cloud-init/],
  ['breaks-docker', 'never connects', /both as a flag/],
] as const) {
  it(`the cause outlives a machine whose AMI ${amiFlaw} and whose agent ${agent}`, async () => {
    const world = await createWorld({ seed: 7, spec: specOf(1, 1) });
    const { clock, truth, region, store, invariants } = world;
    assert.ok(await clock.run(() => truth.flaws().length === 0, 10 * MINUTE));
    Object.assign(region.settings, { amiFlaw, agentRefusals: agent === 'connects' ? 0 : Infinity });
    await world.commit(() => specOf(1, 2));
    assert.ok(await clock.run(() => invariants.launches > 3, 25 * MINUTE), truth.flaws().join('; '));
    assert.match((await store.events(200)).find(({ name }) => name === 'terminate')?.reason ?? '', cause);
  });
}

it("the notification and the diagnosis about failing launches have Docker's reason", async () => {
  const overrides = { settings: { amiFlaw: 'breaks-docker' } } as const;
  const { clock, store } = await createWorld({ seed: 7, spec: specOf(1, 0), overrides });
  await clock.run(() => false, HOUR / 2);
  const notified = (await store.events(500)).filter(({ notice }) => notice !== undefined);
  assert.match(notified.map(({ reason }) => reason).join('\n'), /launches in a row failed.*both as a flag/);
  const diagnosed = (await store.status())?.findings?.find(({ kind }) => kind === 'launch-fails');
  assert.match(diagnosed?.cause ?? '', /both as a flag/);
});
