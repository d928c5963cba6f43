import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isRebuiltFolder } from '../../../../../../lib/services/compose/mounts/evidence/signs.ts';

describe('a folder that a build or a start fills again', () => {
  it("has packages or Django's `staticfiles`, also inside a folder for data", () => {
    for (const path of ['/app/node_modules', '/usr/local/bundle/', '/app/staticfiles', '/data/staticfiles'])
      assert.equal(isRebuiltFolder(path), true, path);
  });

  it('is no folder that can hold uploads', () => {
    for (const path of ['/app/assets', '/app/static', '/app/public', '/app/uploads/vendor', '/app/staticfiles/media'])
      assert.equal(isRebuiltFolder(path), false, path);
  });
});
