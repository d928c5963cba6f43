import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ClusterStatus, HeldNoted } from '../../../../lib/aws/store/status.ts';
import { HOUR } from '../../../../lib/base/time.ts';
import { createNoticeEvents } from '../../../../lib/controller/loop/events/notices.ts';

const hold = (subject: string, volume: string, isRefresh = true): HeldNoted => ({
  ...{ rule: 'impact', subject, reason: '', since: 0 },
  ...{ localVolumes: [volume], isRefresh },
});
const status = (held: HeldNoted[]): ClusterStatus => Object({ at: HOUR, held });

function listMailed(before: HeldNoted[], added: HeldNoted[]): readonly string[] {
  const events = createNoticeEvents(status(before), status([...before, ...added]));
  assert.equal(events.length, added.length);
  return events.flatMap(({ subject, notice }) => (notice?.isQuiet ? [] : subject));
}

it('a further local volume gets its own mail, because an alarm that is on sends none', () => {
  const added = [hold('b', 'cache'), hold('c', 'uploads'), hold('d', 'uploads')];
  assert.deepEqual(listMailed([hold('a', 'cache')], added), ['c']);
});

it("a local volume that holds a person's change gets one mail, because it raises no alarm", () => {
  assert.deepEqual(listMailed([], [hold('a', 'cache', false), hold('b', 'cache', false)]), ['a']);
});
