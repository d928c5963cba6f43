import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DAY, MINUTE } from '../../../lib/base/time.ts';
import { awsError } from '../aws-error.ts';
import { finish } from '../stories/volumes.ts';
import type { World } from '../world.ts';
import { QuietCluster } from './quiet-cluster.ts';

describe('routine work that fails or hangs', () => {
  /** Breaks something, such as each AWS call that contains a text. Returns what people learn within 80 minutes. */
  async function observe(failing: { readonly call: string; readonly error: Error } | ((world: World) => unknown)) {
    let isBroken = false;
    const cluster = await QuietCluster.start(1, (real) => async (service, name, input, command) => {
      const isHit =
        isBroken && typeof failing !== 'function' && `${name} ${JSON.stringify(input)}`.includes(failing.call);
      if (isHit) throw failing.error;
      return await real(service, name, input, command);
    });
    const { world } = cluster;
    await finish(world, cluster.release(7 * DAY));
    await cluster.rotateTokensHourly();
    // Fewer wake-ups shorten the hour before the work is due. After a failure, the controller wakes each minute again.
    cluster.thinSchedule(5);
    isBroken = true;
    if (typeof failing === 'function') failing(world);
    await world.clock.advance(80 * MINUTE);
    const { metrics, mails } = world.outlets;
    return {
      events: await cluster.countEvents(),
      // The alarm `not-whole` goes off after 15 minutes.
      hasAlarm: (metrics.get('SecondsNotWhole') ?? 0) > 900,
      mails: mails.join('\n'),
      history: await cluster.team.run('everswarm cluster events'),
    };
  }
  const DENIED = awsError('UnauthorizedOperation', 403);

  it('raises the alarm if EC2 keeps failing to list the backups', async () => {
    const { hasAlarm, history } = await observe({ call: 'DescribeSnapshots', error: awsError('Unavailable', 503) });
    assert.ok(hasAlarm);
    assert.match(history, /failed to look how old the backups are/);
  });

  it('raises the alarm if the check of the backups hangs', async () => {
    const { hasAlarm, history } = await observe(({ troubles }) => troubles.apis.set('snapshots', 'hangs'));
    assert.ok(hasAlarm);
    assert.match(history, /failed to look how old the backups are/);
  });

  it('reports an expired snapshot that it may not delete', async () => {
    const { events, history } = await observe({ call: 'DeleteSnapshot', error: DENIED });
    assert.ok('not-whole not-whole' in events);
    assert.match(history, /failed to delete the expired snapshots of releases.*UnauthorizedOperation/);
  });

  it('sends a message and raises the alarm if the join tokens cannot be rotated', async () => {
    const { hasAlarm, mails } = await observe({ call: 'rotate-tokens', error: DENIED });
    assert.ok(hasAlarm);
    assert.match(mails, /keeps failing to rotate the join tokens/);
  });

  it('sends a message and raises the alarm if the rotation hangs', async () => {
    const { hasAlarm, mails } = await observe(({ troubles }) => troubles.delays.set('rotate-tokens', DAY));
    assert.ok(hasAlarm);
    assert.match(mails, /keeps failing to rotate the join tokens/);
  });
});
