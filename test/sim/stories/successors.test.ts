import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TAG } from '../../../lib/base/names.ts';
import { deserializeSpec, serializeSpec } from '../../../lib/spec/json.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { CHECKED_FLAVOR } from '../../support/cluster-spec.ts';
import { noise, TOO_LONG } from '../../support/long-boot.ts';
import { withGroup } from '../changes.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { cut } from '../victims.ts';
import type { World } from '../world.ts';
import { MINUTE } from './story.ts';

const machinesOf = ({ truth }: World, group: string) =>
  truth.live().filter(({ tags }) => tags.get(TAG.group) === group);
const idsOf = (world: World, group: string) => machinesOf(world, group).map(({ id }) => id);

/** An older command line commits the change, because it checks nothing. */
function tooLongFor(group: string, change: (spec: ClusterSpec) => ClusterSpec) {
  return async (world: World) => {
    const { store, truth, clock } = world;
    await run(world, 3 * MINUTE);
    const good = truth.spec;
    const ids = idsOf(world, group);
    const [victim, ordered] = machinesOf(world, group);
    assert.ok(victim && ordered);
    await world.commit(change);
    truth.ordered.add(ordered.id);
    await store.setOrder(ordered.id, {
      instanceId: ordered.id,
      what: 'replace',
      by: 'ada',
      reason: 'old',
      at: clock.now(),
    });
    await run(world, 15 * MINUTE);
    assert.deepEqual(idsOf(world, group), ids);
    const [held] = (await store.status())?.held ?? [];
    assert.deepEqual([held?.rule, held?.subject], ['refused', group]);
    assert.match(held?.reason ?? '', /lost ones get version 1.*EC2 accepts only 16384/);

    cut(world, victim);
    await run(world, 5 * MINUTE);
    const successor = machinesOf(world, group).find(({ id }) => !ids.includes(id));
    assert.deepEqual(world.violations, []);
    assert.ok(successor && truth.works(successor));
    assert.equal(successor.tags.get(TAG.configHash), victim.tags.get(TAG.configHash));

    await world.commit(() => withGroup(good, group, { instanceType: 't4g.medium' }));
    assert.ok(await isWholeWithin(world, 30 * MINUTE), truth.flaws().join('; '));
    assert.ok(machinesOf(world, group).every(({ type }) => type === 't4g.medium'));
  };
}

it('managers stay while their boot script is too long, and a lost one gets the last good configuration', async () => {
  const play = tooLongFor('managers', (spec) => withGroup(spec, 'managers', TOO_LONG));
  assert.deepEqual(await runScenario(1, {}, play), []);
});

it('so do workers that would leave before their successors come', async () => {
  const play = tooLongFor('workers', (spec) => {
    const update = {
      ...(spec.groups['workers']?.update ?? assert.fail()),
      maxSurge: { kind: 'count', count: 0 },
      maxUnavailable: { kind: 'count', count: 1 },
    } as const;
    return withGroup(spec, 'workers', { ...TOO_LONG, update });
  });
  assert.deepEqual(await runScenario(1, {}, play), []);
});

it('a lost machine gets the last good `values`, if the new ones make its files too long', async () => {
  const flavors = [{ ...CHECKED_FLAVOR, files: [{ path: '/etc/motd', mode: '0644', template: '{{values.motd}}' }] }];
  const spec = deserializeSpec(
    serializeSpec({ ...withGroup(specOf(3, 2), 'workers', { flavors }), values: { motd: 'hi' } }),
  );
  const play = tooLongFor('workers', (old) =>
    deserializeSpec(serializeSpec({ ...old, values: { motd: noise(16_000) } })),
  );
  assert.deepEqual(await runScenario(1, {}, play, spec), []);
});
