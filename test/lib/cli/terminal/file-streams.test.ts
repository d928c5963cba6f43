import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { OperateError } from '../../../../lib/operate/errors.ts';
import type { OperatorStreams } from '../../../../lib/services/swarm/terminal/streams.ts';
import { createServicesWorld } from '../services-world.ts';

describe('--stdin and --stdout', () => {
  const folder = mkdtempSync(join(tmpdir(), 'everswarm-files-'));
  after(() => rmSync(folder, { recursive: true }));
  const [source, dump] = [join(folder, 'source'), join(folder, 'dump')];
  const BYTES = Buffer.from(Array.from({ length: 200_000 }, (_, index) => index % 251));
  writeFileSync(source, BYTES);

  /** Runs `cat` in a container. */
  async function copy(command: string, end: () => Promise<number>, [from, to] = [source, dump]) {
    writeFileSync(dump, 'yesterday');
    const execute = async (_: unknown, { input, write }: OperatorStreams) => {
      for await (const bytes of input ?? []) await write('output', bytes);
      await write('errors', Buffer.from('a warning'));
      return await end();
    };
    const cli = await createServicesWorld({}, { containers: { execute, runOnce: execute } });
    const said = await cli.run(command, '--stdin', from, '--stdout', to, 'shop_db', 'cat');
    assert.deepEqual(readdirSync(folder).sort(), ['dump', 'source']);
    return said;
  }

  for (const command of ['exec', 'run']) {
    it(`pass every byte through ${command}`, async () => {
      assert.equal((await copy(command, async () => 0)).exit, 0);
      assert.ok(readFileSync(dump).equals(BYTES));
    });
  }

  it('leave the earlier file if the command fails or the connection breaks', async () => {
    for (const [exit, end] of [
      [3, async () => 3],
      [125, () => Promise.reject(new OperateError('SessionLost', 'lost', ''))],
    ] as const) {
      assert.equal((await copy('exec', end)).exit, exit);
      assert.equal(readFileSync(dump, 'utf8'), 'yesterday');
    }
  });

  it('refuse a wrong path before the command runs', async () => {
    const missing = join(folder, 'no', 'file');
    const wrong: [string, string][] = [
      [missing, dump],
      [folder, dump],
      [source, missing],
      [source, folder],
    ];
    for (const paths of wrong) {
      const { notes } = await copy('exec', async () => assert.fail('the command ran'), paths);
      assert.match(notes.join(), /^error: can't (read --stdin|write --stdout) .*: (no such file|it is a folder)/);
    }
  });
});
