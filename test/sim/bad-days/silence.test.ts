import assert from 'node:assert/strict';
import { it } from 'node:test';
import { METRIC } from '../../../lib/base/metrics.ts';
import { specOf } from '../spec.ts';
import { MINUTE } from '../stories/story.ts';
import { BREACHES, startTeam } from './play.ts';

it('one late answer does not bring back the alarm about silent managers', async () => {
  const { world } = await startTeam(specOf(1, 0));
  const [{ id } = assert.fail()] = world.truth.live();
  const breachesDuringSilence = async (minutes: number) => {
    world.outlets.metrics.clear();
    world.fleet.faults.agentOffline(id);
    await world.clock.advance(minutes * MINUTE);
    assert.ok(world.outlets.metrics.has(METRIC.silentManagers), 'the controller has met the silence');
    world.fleet.faults.agentOnline(id);
    await world.clock.advance(1.5 * MINUTE);
    return await BREACHES['managers-silent']?.(world);
  };
  assert.deepEqual([await breachesDuringSilence(4), await breachesDuringSilence(1.5)], [true, false]);
});

it('the mail about a silent only manager names memory, and a reboot that needs no agent', async () => {
  const team = await startTeam(specOf(1, 0));
  const [{ id } = assert.fail()] = team.world.truth.live();
  team.world.fleet.faults.agentOffline(id);
  await team.world.clock.advance(5 * MINUTE);
  const mail = await team.raiseAlarm('managers-silent');
  assert.match(mail, /run out of memory/);
  assert.match(mail, new RegExp(`aws ec2 reboot-instances --region us-east-1 --instance-ids ${id}`));
});
