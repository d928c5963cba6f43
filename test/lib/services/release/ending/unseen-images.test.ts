import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openCluster } from '../../../../sim/deploys/edits/cluster.ts';
import { compose, server } from '../../../../sim/deploys/edits/files.ts';

const withNotes = (image: string) => compose({ notes: server(image, 'data:/srv/data') });

/** Gives a service with a disk a new image, whose task doesn't start before the command's timeout. */
async function timeOutWith(image: string) {
  const { run, world } = await openCluster();
  await run(0, 'deploy shop', withNotes('acme/notes:1'));
  world.swarm.on('start', (task) => {
    task.program = { phaseAt: () => 'starting' };
  });
  return await run(3, 'deploy shop --timeout 30s', withNotes(image));
}

describe('a deployment that stops waiting before a new image runs', () => {
  it('warns that the image is unchecked, if the pull took too long for the plan', async () => {
    const { warnings } = await timeOutWith('acme/notes:large');
    assert.match(warnings, /can't tell yet whether a `VOLUME` of the new image of notes hides a part of shop_data/);
    assert.match(warnings, /When notes runs, run `everswarm doctor`/);
  });

  it('gives no such warning for an image that the plan has checked', async () => {
    assert.doesNotMatch((await timeOutWith('acme/notes:2')).said, /VOLUME/);
  });
});
