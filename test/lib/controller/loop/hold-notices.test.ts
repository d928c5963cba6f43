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

it('data that holds a refresh gets one more mail every week', () => {
  const held = [hold('a', 'web:/uploads'), hold('b', 'web:/uploads'), hold('c', 'cache', false)];
  const at = (hours: number): ClusterStatus => Object({ at: hours * HOUR, held });
  const events = Array.from({ length: 15 * 24 }, (_, hour) => createNoticeEvents(at(hour + 1), at(hour + 2))).flat();
  assert.deepEqual(
    events.map(({ subject, reason, notice }) => [subject, /\d+ days/.exec(reason ?? '')?.[0], notice?.isQuiet]),
    [
      ['a', '7 days', undefined],
      ['a', '14 days', undefined],
    ],
  );
  assert.notEqual(events[0]?.notice?.id, events[1]?.notice?.id);
});
