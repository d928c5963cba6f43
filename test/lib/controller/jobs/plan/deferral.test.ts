import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { each, Scene } from './scene.ts';

/** The pause begins before a run is due. Only its first step shows whether it is planned. */
function pauseForSixMinutes(isMaintenance: boolean): Scene {
  const scene = new Scene('* * * * *');
  scene.check(0.5, 1.25, 1.5);
  scene.plan(1.75, { maxDuration: 0, isMaintenance });
  for (const minutes of each(2, 7)) scene.plan(minutes, { maxDuration: 0 });
  scene.check(7.5);
  return scene;
}

describe("runs that fall due while a disk's machine is replaced", () => {
  it('become one run without a message if that was planned', () => {
    const { started, told } = pauseForSixMinutes(true);
    assert.deepEqual([started.filter((due) => due > 1), told], [[7], []]);
  });

  it('are reported as missed if that is a repair (Safety 26)', () => {
    const { messages, told } = pauseForSixMinutes(false);
    assert.deepEqual(
      messages.map(({ outcome }) => outcome),
      ['missed'],
    );
    assert.match(told[0] ?? '', /waited for a service with a disk/);
  });
});
