import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openingBy } from '../../../../../lib/services/swarm/specs/private-host.ts';

const allowing = (range: string) => ({
  Name: 'web',
  Labels: { 'everswarm.private-host': 'a.test', 'everswarm.allow': range },
});

it('a wider range opens a private host, and so does a public service with another name', () => {
  const renamed = { Name: 'old', Labels: { 'everswarm.host': 'A.test' } };
  assert.deepEqual(
    [allowing('10.0.0.7'), allowing('10.0.0.0/16'), renamed].map((spec) => openingBy(spec, [allowing('10.0.0.0/24')])),
    [undefined, 'opens a.test to 10.0.0.0/16', 'opens a.test to everybody'],
  );
});
