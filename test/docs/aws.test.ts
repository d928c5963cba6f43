import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { dollarsOf } from '../../scripts/verify-aws/announcement.ts';
import { CHECKS, QUESTIONS } from '../../scripts/verify-aws/findings.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PAGE = readFileSync(join(ROOT, 'docs', 'aws.md'), 'utf8');
const FACTS = readFileSync(join(ROOT, 'docs', 'dev', 'aws-facts.md'), 'utf8');

describe('the manual about AWS', () => {
  it('lists every check and question of npm run verify:aws', () => {
    assert.deepEqual(
      Object.keys({ ...CHECKS, ...QUESTIONS }).filter((name) => !FACTS.includes(`\`${name}\``)),
      [],
    );
  });

  it('says what the command costs', () => {
    assert.match(PAGE, new RegExp(`about \\$${dollarsOf('t4g.small').toFixed(2)} in us-east-1`));
  });
});
