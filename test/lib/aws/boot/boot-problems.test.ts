import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderBoot } from '../../../../lib/aws/boot/boot.ts';
import { checkBootScripts } from '../../../../lib/aws/boot/boot-problems.ts';
import { parseSpec } from '../../../../lib/spec/parse.ts';
import { withGroup } from '../../../sim/changes.ts';
import { noisyCommands, TOO_LONG } from '../../../support/long-boot.ts';
import { WHOLE, wholeSpec } from '../../spec/samples.ts';

/** The most noise with which `check` doesn't throw. */
function mostFor(check: (length: number) => unknown): number {
  let most = 0;
  for (let step = 8192; step >= 1; step /= 2) {
    try {
      check(most + step);
      most += step;
    } catch (error) {
      assert.match(String(error), /EC2 accepts only/);
    }
  }
  return most;
}

for (const [what, lines, room] of [
  ['plain', '', 8700],
  ['with CloudWatch and a role', 'logs: cloudwatch\nroles: { web: {} }', 3000],
] as const) {
  const base = parseSpec(`${WHOLE}\n${lines}`);
  const specOf = (length: number) => withGroup(base, 'managers', { initCommands: noisyCommands(length) });

  test(`the synthesis accepts the longest script that launches, and little more: ${what}`, (t) => {
    const machine = { group: 'managers', logicalId: '10.42.0.10', volumeId: 'vol-0c71e95ab3d48f26a' };
    const deployment = { logGroup: 'Everswarm-demo-SwarmContainerLogs1A2B3C4D-x7Kq9ZpW3mRt' };
    const launches = mostFor((length) => renderBoot({ committed: { spec: specOf(length), deployment }, ...machine }));
    const accepted = mostFor((length) => checkBootScripts(specOf(length)));
    t.diagnostic(`${launches} characters launch, and the synthesis accepts ${accepted}`);
    assert.ok(accepted >= launches && accepted < launches + 150, `${launches}, ${accepted}`);
    assert.ok(launches >= room, 'a longer boot script would stop the launches of specs that fit today');
  });
}

test('a group without machines needs no script', () => {
  const spec = withGroup(wholeSpec(), 'workers', TOO_LONG);
  assert.throws(() => checkBootScripts(spec), /group "workers"/);
  checkBootScripts(withGroup(spec, 'workers', { allocation: { kind: 'size', size: 0 } }));
});
