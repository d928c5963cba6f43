import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CHECKS, DELAYS, Findings, QUESTIONS } from '../../../scripts/verify-aws/findings.ts';
import { isGood } from '../../../scripts/verify-aws/report.ts';

const namesIn = <Name extends string>(record: Readonly<Record<Name, string>>) => Object.keys(record) as Name[];

it('a run of npm run verify:aws is good only if every row is filled in, and none is different', () => {
  const isGoodAfter = (change: (findings: Findings) => unknown): boolean => {
    const findings = new Findings();
    for (const name of namesIn(DELAYS)) findings.delay(name, 1);
    for (const name of namesIn(CHECKS)) findings.check(name, true, '');
    for (const name of namesIn(QUESTIONS)) findings.answers.set(name, 'no');
    change(findings);
    return isGood({ findings, failure: undefined, left: undefined });
  };
  assert.ok(isGoodAfter(() => {}));
  assert.ok(!isGoodAfter((findings) => findings.check('exec-input', false, '')));
  assert.ok(!isGoodAfter(({ checks }) => checks.delete('exec-input')));
  assert.ok(
    isGoodAfter(({ checks, skipped }) => checks.delete('scheduled-backup') && skipped.set('scheduled-backup', '')),
  );
  assert.ok(!isGoodAfter(({ answers }) => answers.delete('last-snapshot')));
});
