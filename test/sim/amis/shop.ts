import assert from 'node:assert/strict';
import type { AmiFlaw } from '../../../lab/machines/fleet.ts';
import { SWARM_EVENT } from '../../../lib/cluster/swarm-events.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import type { Overrides } from '../overrides.ts';
import { run } from '../planted/scenario.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { createWorld } from '../world.ts';
import { publishAll, withoutWindow } from './new-amis.ts';

export const DAY = 24 * 60 * MINUTE;

/** A whole cluster with a service on all machines. There is a newer AMI. */
export async function shop(spec: ClusterSpec, flaw?: AmiFlaw, overrides: Overrides = {}) {
  const world = await createWorld({ seed: 1, spec: withoutWindow(spec), overrides, scheduled: false });
  const { truth, store, fleet, clock } = world;
  const minute = async () => {
    world.lambda.invoke('schedule');
    await run(world, MINUTE);
    assert.deepEqual(world.violations, []);
  };
  const until = async (isTrue: () => boolean | Promise<boolean>) => {
    for (let minutes = 0; !(await isTrue()); minutes += 1) {
      assert.ok(minutes < 45, JSON.stringify([await store.status(), await store.events(6)]));
      await minute();
    }
  };
  const settle = async () => {
    // The next group may begin after a minute of rest.
    for (let round = 0; round < 3; round += 1) {
      await minute();
      await until(async () => (await store.status())?.whole === true && truth.flaws().length === 0);
    }
  };
  await settle();
  void fleet.swarm.createService(viaLeader(world), { name: 'web', replicas: 5 });
  await minute();
  const newer = publishAll(world, flaw);
  const isNew = ({ imageId }: { readonly imageId: string }) => [...newer.values()].includes(imageId);
  const tried = new Set<string>();
  const { boot } = fleet;
  fleet.boot = (order) => {
    if (truth.instances().some((one) => one.id === order.instanceId && isNew(one))) tried.add(order.instanceId);
    return boot(order);
  };
  return {
    world,
    newer,
    minute,
    until,
    settle,
    /** All machines that have ever had the new AMI. */
    tried,
    withNewAmi: () => truth.live().filter(isNew).length,
    expire: (only?: string) =>
      world.pin((pin, group) => (group === (only ?? group) ? { ...pin, pinnedAt: clock.now() - 31 * DAY } : pin)),
    crash: (after: number | undefined) => void fleet.swarm.crashService(viaLeader(world), 'web', after),
    async returns() {
      const events = (await store.events(1_000)).filter(({ notice }) => notice?.type === SWARM_EVENT.rolloutRolledBack);
      return events.map(({ reason }) => reason).join('\n');
    },
  };
}
