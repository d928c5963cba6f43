import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { describe, it } from 'node:test';
import { withoutPrivateData } from '../../../scripts/verify-aws/private-data.ts';

describe('the report of npm run verify:aws', () => {
  it('has no account IDs, names in ARNs, keys, email addresses, public addresses or home directories', () => {
    const text = [
      'User: arn:aws:sts::123456789012:assumed-role/Admin/jo@example.com is not authorized',
      'bucket cdk-ev1a2b3c-assets-123456789012-eu-west-1 of ASIAIOSFODNN7EXAMPLE at 203.0.113.7',
      `jo@example.com, ${homedir()}/everswarm, Encoded authorization failure message: ${'aB3_'.repeat(30)}`,
    ];
    assert.deepEqual(text.map(withoutPrivateData), [
      'User: arn:aws:sts::<account>:assumed-role/<name> is not authorized',
      'bucket cdk-ev1a2b3c-assets-<account>-eu-west-1 of <key> at <address>',
      '<email>, ~/everswarm, Encoded authorization failure message: <text>',
    ]);
  });

  it('keeps what explains a result', () => {
    const text =
      '2026-12-22T21:30:07.123Z action launch 10.42.1.10: launched i-0123456789abcdef0 (vol-0e123456789012d2a)';
    assert.equal(withoutPrivateData(text), text);
  });
});
