import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MINUTE } from '../../../lib/base/time.ts';
import { withGroup } from '../changes.ts';
import { specOf } from '../spec.ts';
import { readPage, startTeam } from './play.ts';

it('a change that waits for the window gets one calm line, and scripts still see that it waits', async () => {
  const one = specOf(1, 0);
  const { update } = one.groups['managers'] ?? assert.fail();
  const team = await startTeam(withGroup(one, 'managers', { update: { ...update, outage: 'window' } }));
  await team.world.commit((spec) => withGroup(spec, 'managers', { instanceType: 't4g.large' }));
  await team.world.clock.advance(2 * MINUTE);
  const { exit, text } = await team.type('everswarm status');
  assert.match(text, /all services run, cluster healthy/);
  for (const view of [text, readPage(await team.openDashboard())]) {
    assert.equal(view.match(/in the window/g)?.length, 1, view);
    assert.doesNotMatch(view, /\b(whole|spec|held|postponed|replacing|to replace)\b/i);
  }
  assert.match((await team.type('everswarm doctor')).text, /rollouts +· note/);
  assert.deepEqual([exit, JSON.parse((await team.type('everswarm status -o json')).text).whole], [3, false]);
});
