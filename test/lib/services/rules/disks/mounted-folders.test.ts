import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Mount } from '../../../../../lib/services/docker/service-spec.ts';
import { adjustFolders } from '../../../../../lib/services/rules/disks/mounted-folders.ts';

const Labels = { 'everswarm.mount./a': 'files ./a', 'everswarm.mount./b': 'files ./b' };
const specOf = (Mounts: readonly Mount[]) => ({ Labels, TaskTemplate: { ContainerSpec: { Mounts } } });

describe('the folder below mounted files', () => {
  it("starts empty with a usual mode, and the user's own mounts stay", () => {
    const a = { Type: 'volume', Target: '/a' };
    const b = { Type: 'tmpfs', Target: '/b', ReadOnly: true };
    const own = { Type: 'volume', Target: '/own' };
    assert.deepEqual(
      adjustFolders({ name: 'web', spec: specOf([a, b, own]), current: undefined, entry: undefined }).spec,
      specOf([{ ...a, VolumeOptions: { NoCopy: true } }, { ...b, TmpfsOptions: { Mode: 0o755 } }, own]),
    );
  });
});
