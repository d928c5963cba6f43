import assert from 'node:assert/strict';
import { it } from 'node:test';
import { counted } from '../../../lib/base/text/words.ts';
import { DAY, HOUR } from '../../../lib/base/time.ts';
import { variants } from '../../support/variants.ts';
import { finish } from '../stories/volumes.ts';
import { QuietCluster } from './quiet-cluster.ts';

/**
 * These hours bring something new: the first job, backup and release, the expiry of a snapshot, the daily backups, and
 * the rotation of the tokens. The other hours only repeat the hourly work, so a thinner schedule is enough for them.
 */
const EVENTFUL_HOURS = [1, 2, 3, 4, 5, 6, 17, 24];

for (const [machines, isThinned] of [[1, true] as const, ...variants([1, false] as const, [3, false] as const)]) {
  const place = `${counted(machines, 'machine')}${isThinned ? ' with fewer wake-ups' : ''}`;
  it(`a day without a fault on ${place} has only these events, and no message`, async () => {
    const cluster = await QuietCluster.start(machines);
    const { world, team } = cluster;
    const { outlets, jobs } = world;
    await finish(world, cluster.release(7 * DAY - 5 * HOUR));
    for (let hour = 1; hour <= 24; hour += 1) {
      const restoreSchedule = isThinned && !EVENTFUL_HOURS.includes(hour) ? cluster.thinSchedule(5) : undefined;
      await cluster.passHours(1);
      restoreSchedule?.();
    }

    // Each check of the backups comes an hour after the previous one, plus the wait for the controller's schedule.
    const { 'action checkBackups': checks, ...others } = await cluster.countEvents();
    const expectedChecks = isThinned ? [22, 23, 24] : [23, 24];
    assert.ok(expectedChecks.includes(checks ?? 0), `${checks} checks`);
    assert.deepEqual(others, {
      'action deploy': 2,
      'action expireSnapshots': 1,
      'action rotateTokens': 1,
    });
    assert.equal(jobs.ledger.runs.length, 24);
    assert.deepEqual([outlets.sent, outlets.mails, jobs.news.messages, world.violations], [[], [], [], []]);
    // All other metrics are sent only if something is or was wrong.
    assert.deepEqual([...outlets.metrics.keys()].sort(), [
      'Actions',
      'DeclaredManagers',
      'DeclaredWorkers',
      'HealthyManagers',
      'HealthyWorkers',
      'QuorumMargin',
      'SecondsNotWhole',
    ]);
    const history = await team.run('everswarm cluster events --since 1445m');
    assert.match(history, /^(.* deploy shop: changed web \(by ana\)\n?){2}$/);
    assert.match(await team.run('everswarm status'), /all services run, cluster healthy/);
    // The simulated `swarm.yaml` has neither `fallbackTypes` nor `notify`.
    const { findings } = JSON.parse(await team.run('everswarm doctor -o json'));
    assert.deepEqual(
      findings.map(({ check }: { check: string }) => check),
      ['launches', 'listeners'],
    );
  });
}
