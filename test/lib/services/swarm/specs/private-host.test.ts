import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  admittedTo,
  intersectRanges,
  NO_ACCESS,
  readServiceAccess,
  withAdmitted,
} from '../../../../../lib/services/swarm/specs/private-host.ts';

it('two lists of ranges have in common the narrower range of each pair that overlaps', () => {
  assert.deepEqual(
    intersectRanges(['10.0.0.0/16', '10.1.0.7/32', '10.2.0.0/24'], ['10.0.3.0/24', '10.1.0.0/24', '10.3.0.0/24']),
    ['10.0.3.0/24', '10.1.0.7/32'],
  );
});

it('a host that admits no request is private, and still has valid labels', () => {
  const closed = withAdmitted({ Labels: { 'everswarm.host': 'a.test' } }, NO_ACCESS);
  assert.notEqual(readServiceAccess(closed), undefined);
  assert.deepEqual(admittedTo(closed), NO_ACCESS);
});
