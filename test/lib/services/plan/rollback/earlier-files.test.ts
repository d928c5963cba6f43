import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openCluster } from '../../../../sim/deploys/edits/cluster.ts';
import { compose, site } from '../../../../sim/deploys/edits/files.ts';

describe("the refusal of an earlier release's files", () => {
  it('names `rollback`, although a variable has another value on this computer', async () => {
    const { run } = await openCluster();
    const previous = (LEVEL: string) => compose({ web: site('app:1', { environment: { LEVEL } }) });
    await run(0, 'deploy shop', previous('info'));
    await run(0, 'deploy shop', compose({ web: site('app:2', { volumes: ['uploads:/app/uploads'] }) }));
    const { said } = await run(2, 'deploy shop', previous('debug'));
    assert.match(said, /To return to the previous release, run `everswarm rollback shop` instead/);
  });
});
