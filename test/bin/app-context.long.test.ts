import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { synth, templateIn, work } from './synth-app.ts';

test('the context can name another spec file and other zones', async () => {
  const spec = join(work, 'other.yaml');
  writeFileSync(
    spec,
    `cluster: other
network: { cidr: 10.7.0.0/16, zones: 1 }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.7.0.9, 10.7.0.10, 10.7.0.11] } } }
`,
  );
  const { code, stderr, out } = await synth('other', {
    spec,
    zones: 'eu-west-1b',
    'aws:cdk:disable-asset-staging': true,
  });
  assert.equal(code, 0, stderr);
  assert.match(templateIn(out, 'Everswarm-other'), /"Zones":\s*\[\s*"eu-west-1b"\s*\]/);
  assert.match(stderr, /loses its quorum/);
});

test('the context can name a key for all volumes, and reserve addresses', async () => {
  const volumeKey = 'arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab';
  const context = { volumeKey, reserveAddresses: 'true', 'aws:cdk:disable-asset-staging': true };
  const { code, stderr, out } = await synth('key', context);
  assert.equal(code, 0, stderr);
  const { Resources } = JSON.parse(templateIn(out, 'Everswarm-demo'));
  const resources = Object.values<{ Type: string; Properties: Record<string, unknown> }>(Resources);
  const volumes = resources.filter(({ Type }) => Type === 'AWS::EC2::Volume');
  assert.deepEqual(
    volumes.map(({ Properties }) => Properties['KmsKeyId']),
    [volumeKey, volumeKey, volumeKey],
  );
  assert.ok(resources.some(({ Type }) => Type === 'AWS::EC2::SubnetCidrReservation'));
});

test('the app refuses the alias of a key, because policies need the key itself', async () => {
  const { code, stderr } = await synth('alias', { volumeKey: 'alias/volumes' });
  assert.equal(code, 1);
  assert.match(stderr, /must be the ARN of a key.*\n.*volumeKey/);
  assert.doesNotMatch(stderr, /at .*\.ts:\d+/);
});

test('the app names a missing spec file', async () => {
  const { code, stderr } = await synth('missing', { spec: 'no-such.yaml' });
  assert.equal(code, 1);
  assert.match(stderr, /ENOENT.*no-such\.yaml/);
});
