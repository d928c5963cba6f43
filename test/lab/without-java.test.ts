import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { startLab } from '../../lab/lab.ts';

it('a lab on a computer without Java says that it needs Java', async (test) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-no-java-'));
  test.mock.property(process, 'env', { ...process.env, PATH: folder.path });
  const starting = startLab({ name: 'no-java', fleet: 'simulated', stateDirectory: folder.path, progress: () => {} });
  await assert.rejects(starting, /needs Java 17 or newer/);
});
