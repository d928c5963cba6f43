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

  it('shows which of its own roles was denied which kind of resource', () => {
    const role = 'assumed-role/Everswarm-verify-1a2b3c-Deployer';
    const text = `arn:aws:sts::123456789012:${role}/jo on arn:aws:ec2:eu-west-1:123456789012:volume/*`;
    const shown = `arn:aws:sts::<account>:${role} on arn:aws:ec2:eu-west-1:<account>:volume/*`;
    assert.equal(withoutPrivateData(text), shown);
    assert.equal(withoutPrivateData(shown), shown);
  });

  it('hides the names, hosts and tokens that logs contain', () => {
    const lines = [
      'arn:aws:s3:::hidden/file arn:aws:iam::123456789012:user/team/hidden arn:aws:sns:eu-west-1:123456789012:hidden',
      'released (by hidden), locked by hidden@hidden, /home/hidden/app, session hidden-0123456789abcdef0',
      'wss://ssmmessages.eu-west-1.amazonaws.com/v1/data-channel/hidden-0a1?X-Amz-Signature=hidden',
      'http://hidden:hidden@proxy.hidden.example:3128, hidden.example.com, hidden-1.eu-west-1.elb.amazonaws.com',
      'ec2-203-0-113-7.compute-1.amazonaws.com [2001:db8::113]:443',
      'join --token SWMTKN-1-hidden, {"SecretAccessKey": "hidden"}, password=hidden, Bearer hidden123',
      '-----BEGIN EC PRIVATE KEY-----\nhidden\n-----END EC PRIVATE KEY-----',
    ];
    for (const line of lines) assert.doesNotMatch(withoutPrivateData(line), /hidden|113/);
  });

  it('keeps units, private addresses, versions and endpoints', () => {
    const text =
      'everswarm-install@packages.service 10.128.1.5 169.254.169.254 0.0.0.0/0 version 3.3.40.0 ' +
      'https://ssm.eu-west-1.amazonaws.com daemon.json io.containerd.runc.v2 invalid token: expired';
    assert.equal(withoutPrivateData(text), text);
  });

  it('keeps what explains a result', () => {
    const text =
      '2026-12-22T21:30:07.123Z action launch 10.42.1.10: launched i-0123456789abcdef0 (vol-0e123456789012d2a)';
    assert.equal(withoutPrivateData(text), text);
  });
});
