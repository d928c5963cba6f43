import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { deployed } from '../data/samples.ts';
import { specOf } from '../disks/samples.ts';

const LABEL = 'everswarm.keepalive';

describe('the label everswarm.keepalive', () => {
  it('reaches the containers only if it opts out, so that the default restarts nothing', async () => {
    for (const [written, expected] of [['false', 'false'], ['true'], []]) {
      const [spec] = await deployed([withValue(specOf('app', []), ['Labels', LABEL], written)]);
      assert.equal(spec?.TaskTemplate?.ContainerSpec?.Labels?.[LABEL], expected);
    }
  });
});
