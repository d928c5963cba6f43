import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CHECKS, DELAYS, Findings, QUESTIONS } from '../../../scripts/verify-aws/findings.ts';
import { isGood, markdownOf } from '../../../scripts/verify-aws/report.ts';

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

it('the report fits into a GitHub issue if everything fails, and shows the first cause once', () => {
  const noise = (name: string, length: number) =>
    Array.from({ length }, (_, line) => `${name} ${line} ${'word '.repeat(30)}`);
  const findings = new Findings();
  for (const name of namesIn(CHECKS)) findings.check(name, false, noise(name, 40).join());
  const collections = namesIn(CHECKS).map((after) => ({
    ...{ after, hasFailed: true, error: undefined },
    machines: [1, 2, 3, 4].map((number) => ({
      ...{ id: `i-${number}`, imageId: undefined, summary: 'managers' },
      topics: new Map([
        ['console', noise(`${after} ${number}`, 30).join('\n')],
        ['journal of Docker', `2027-01-01T00:00:0${number}+0000 dockerd[${number}]: THE-CAUSE in 123456789012`],
      ]),
    })),
  }));
  const logs = { events: noise('event', 1000), warnings: noise('warning', 200), setup: noise('rule', 100) };
  const markdown = markdownOf({ facts: [], findings, failure: 'no', left: undefined, collections, ...logs });
  assert.ok(markdown.length < 65_536, `${markdown.length} characters`);
  assert.deepEqual(markdown.match(/THE-CAUSE.*/g), ['THE-CAUSE in <account>']);
  assert.equal(markdown.match(/^## .*/m)?.[0], '## What failed');
});
