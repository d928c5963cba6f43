import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { containerSeen } from '../../../services/rules/data/samples.ts';
import { mount, specOf } from '../../../services/rules/disks/samples.ts';
import { service } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

const Spec = specOf('web', [mount('shop_rows', { 'everswarm.data': 'disposable' })], {
  'Labels.everswarm.mount./app/': 'image',
});

async function remove(...flags: readonly string[]) {
  const deletions: string[] = [];
  const world = await createServicesWorld({
    state: () => ({
      services: [service('web', { more: { Spec } })],
      tasks: [task('web', 'running', { container: 'c' })],
    }),
    look: () => ({ images: {}, containers: { c: containerSeen() } }),
    docker(words) {
      // The first try finds the volume in use.
      return { exitCode: words[0] === 'volume' && deletions.push(`${words.at(-1)}`) === 1 ? 1 : 0 };
    },
  });
  world.answers.push('y');
  const { exit, notes } = await world.runFor(600_000, 'remove', 'shop', ...flags);
  return { exit, text: notes.join('\n'), deleted: [...new Set(deletions)] };
}

describe('everswarm remove, and data without a disk', () => {
  it('says which volumes stay', async () => {
    const { exit, text, deleted } = await remove();
    assert.match(text, /shop_rows stays on its machines/);
    assert.deepEqual([exit, deleted], [0, []]);
  });

  it('deletes disposable volumes only with the flag, and --yes still removes', async () => {
    const { exit, deleted } = await remove('--delete-disposable', '--yes');
    assert.deepEqual([exit, deleted], [0, ['shop_rows']]);
  });
});
