import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

const BLOCKS_PER_GIB = 2 ** 18;

/** Runs the step `grow` on a machine whose file system has 30 GiB. @param resize what `resize2fs` does */
async function grow(volumeGiB: number, resize = `echo ${volumeGiB * BLOCKS_PER_GIB} > blocks`) {
  await using machine = await StubMachine.create();
  await machine.put('blocks', String(30 * BLOCKS_PER_GIB));
  await machine.stub('findmnt', 'echo /dev/state');
  await machine.stub('blockdev', `echo ${volumeGiB * 2 ** 30}`);
  await machine.stub('dumpe2fs', 'echo "Block count:   $(cat blocks)"');
  await machine.stub('resize2fs', resize);
  const parameters = { instances: ME, fence: '1', order: '', expires: '', step: 'grow', items: '' };
  const ended = await machine.run(documentScript('demo', 'disks', machine.paths), parameters);
  return { ...ended, resizes: (await machine.calls()).filter((call) => call.startsWith('resize2fs')) };
}

describe("the file system with Docker's data", () => {
  it('grows only if its volume is larger', async () => {
    const [larger, equal] = await Promise.all([grow(31), grow(30)]);
    assert.deepEqual([larger.code, larger.resizes], [0, ['resize2fs /dev/state']]);
    assert.deepEqual([equal.code, equal.resizes], [0, []]);
  });

  it('says why it has not grown', async () => {
    const { code, stderr } = await grow(60, 'echo "resize2fs: Permission denied to resize filesystem" >&2; exit 1');
    assert.equal(code, 1);
    assert.match(stderr, /can't grow: resize2fs: Permission denied/);
  });
});
