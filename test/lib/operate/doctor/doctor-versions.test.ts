import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkVersions } from '../../../../lib/operate/doctor/stack/check-versions.ts';
import { expect, healthyCluster } from './findings.ts';

const check = (cluster: string | undefined, command: string) => checkVersions({ versions: { cluster, command } });

describe('the versions of the cluster and of the command', () => {
  it('are shown without a warning if they are the same', () => {
    const { said, findings } = check('0.2.0', '0.2.0');
    assert.equal(said, 'the cluster has Everswarm 0.2.0, and this command is 0.2.0');
    assert.deepEqual(findings, []);
  });

  it('take a controller that names none for 0.1.0', async () => {
    await expect('versions warning', /has Everswarm 0\.1\.0, and this command is .* They don't fit/, healthyCluster(), {
      before: ({ store, clock, write }) => {
        const status = { whole: true, at: clock.now(), fence: 1, specVersion: 1, held: [], waiting: [] };
        return write((lease) => store.putStatus(lease, status));
      },
    });
  });

  it('are not compared before the controller has reported', () => {
    const { looked, findings } = check(undefined, '0.2.0');
    assert.deepEqual([looked, findings], [false, []]);
  });

  for (const [older, newer] of [
    ['0.9.0', '0.10.0'],
    ['1.0.0-rc.1', '1.0.0'],
  ] as const) {
    it(`update the side that has ${older} beside ${newer}`, () => {
      assert.match(check(older, newer).findings[0]?.remedy ?? '', /npx cdk deploy/);
      assert.ok(check(newer, older).findings[0]?.remedy.startsWith(`Install ${newer},`));
    });
  }
});
