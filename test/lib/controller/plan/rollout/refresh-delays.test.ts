import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { slotOfLogicalId } from '../../../../../lib/cluster/groups/groups.ts';
import { MINUTE, pinFromParameter, type TestCluster, terminate } from '../../../../support/cluster.ts';
import { HOME, serving, wishing } from '../disks/with-disk.ts';
import { begunBy, M1, M2, ofKind, planned } from '../planned.ts';
import { changeLaunch, outdate } from '../worlds.ts';

const DAY = 24 * 60 * MINUTE;

/** The cluster at rest, with an image of this group that is too old. */
function due(group: string, cluster = wishing()): TestCluster {
  for (const name of ['managers', 'workers']) pinFromParameter(cluster, name, name === group ? 40 * DAY : 0);
  at(cluster, cluster.now);
  return cluster;
}

/** Sets the clock, so that no other regular work is due. */
function at(cluster: TestCluster, now: number): void {
  cluster.now = now;
  cluster.records.rotation = { at: now, generations: {} };
  cluster.records.backupCheck = { at: now, volumes: {} };
}

const looks = (cluster: TestCluster) => ofKind(planned(cluster).actions, 'refreshImage').map(({ group }) => group);

/** EC2 refuses the image for the next machine of the first manager. */
function withdraw(cluster: TestCluster): void {
  terminate(cluster, M1);
  const slot = slotOfLogicalId(HOME);
  const { request } = cluster.records.launches.get(slot) ?? assert.fail();
  const failed = { state: 'failed', instanceIds: [], confirmedAt: undefined, failures: 1, refusedImage: true } as const;
  changeLaunch(cluster, slot, { ...failed, intendedAt: cluster.now, request: { ...request, imageId: 'ami-1' } });
}

describe("the controller's own refresh", () => {
  /** The first and the last of a week's tens of minutes in which the refresh would begin. */
  function beginnings(cluster: TestCluster, window?: string): readonly (string | undefined)[] {
    const { committed } = cluster;
    if (window !== undefined) cluster.committed = { ...committed, spec: { ...committed.spec, volumes: { window } } };
    const times = Array.from({ length: 7 * 24 * 6 }, (_, index) => Date.UTC(2026, 0, 3) + index * 10 * MINUTE);
    const open = times.filter((now) => {
      at(cluster, now);
      return looks(cluster).length > 0;
    });
    return [open[0], open.at(-1)].map((now) => (now === undefined ? now : new Date(now).toUTCString().slice(0, 22)));
  }

  it('begins early on Sunday, while its machines fit into the rest of the window', () => {
    assert.deepEqual(beginnings(due('managers', serving())), ['Sun, 04 Jan 2026 03:00', 'Sun, 04 Jan 2026 05:30']);
  });

  it('keeps to the declared window, in its time zone', () => {
    const times = beginnings(due('managers', serving()), 'Tue 23:30-00:30 America/New_York');
    assert.deepEqual(times, ['Wed, 07 Jan 2026 04:30', 'Wed, 07 Jan 2026 05:00']);
  });

  it('waits in a whole cluster, also for a group without disks', () => {
    const cluster = due('managers', serving());
    const { actions, held, waiting } = planned(cluster);
    assert.deepEqual([actions, held, waiting], [[], [], []]);
    pinFromParameter(cluster, 'workers', 40 * DAY);
    assert.deepEqual(looks(cluster), []);
  });

  it('does not wait with `window: any`', () => {
    const cluster = due('managers', serving());
    const { committed } = cluster;
    cluster.committed = { ...committed, spec: { ...committed.spec, volumes: { window: 'any' } } };
    assert.deepEqual(looks(cluster), ['managers']);
  });

  it('is the only thing that waits: a rollout continues, and an image that is gone is replaced', () => {
    const rolling = due('managers', serving());
    outdate(rolling, 'managers');
    assert.deepEqual(begunBy(planned(rolling).actions), [`${M2} rolling`]);
    const refused = due('managers', serving());
    withdraw(refused);
    assert.deepEqual(looks(refused), ['managers']);
  });
});
