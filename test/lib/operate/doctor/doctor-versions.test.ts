import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkVersions } from '../../../../lib/operate/doctor/stack/check-versions.ts';

const check = (cluster: string | undefined, command: string) => checkVersions({ versions: { cluster, command } });

describe('the versions of the cluster and of the command', () => {
  it('are shown without a warning if they are the same', () => {
    const { said, findings } = check('0.2.0', '0.2.0');
    assert.equal(said, 'the cluster has Everswarm 0.2.0, and this command is 0.2.0');
    assert.deepEqual(findings, []);
  });

  it('take a stack that names none for 0.1.0', () => {
    const [finding] = check(undefined, '0.2.0').findings;
    assert.equal(finding?.severity, 'warning');
    assert.match(finding.what, /has Everswarm 0\.1\.0, and this command is 0\.2\.0\. They don't fit/);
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
