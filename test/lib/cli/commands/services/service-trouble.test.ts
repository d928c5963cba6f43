import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { widthOf } from '../../../../../lib/cli/terminal/style.ts';
import type { RunOutcome } from '../../../../../lib/cluster/jobs/records.ts';
import type { WatchedService } from '../../../../../lib/cluster/services/records.ts';
import { addressed } from '../../../../support/balancer.ts';
import { NOW, type TestCluster, terminate } from '../../../../support/cluster.ts';
import { withIngress } from '../../../../support/ingress.ts';
import { report } from '../../../../support/services.ts';
import { serving } from '../../../controller/plan/disks/with-disk.ts';
import { M1, M2, M3 } from '../../../controller/plan/planned.ts';
import { healthyCluster, reportStatus } from '../../../operate/doctor/findings.ts';
import { LISTED, reported } from '../../../operate/listed-services.ts';
import { createCliWorld } from '../../world.ts';

const HOUR = 3_600_000;
const CRASHES = 'its tasks fail again and again (exit code 1)';

async function clusterWith(
  listed: readonly string[],
  watched: readonly WatchedService[] = [],
  { cluster = healthyCluster(), ...options }: Parameters<typeof createCliWorld>[1] & { cluster?: TestCluster } = {},
) {
  cluster.records.watch = { services: watched };
  const world = await createCliWorld(cluster, options);
  world.services.push(...listed);
  await reportStatus(world);
  return world;
}

const titleOf = ([first = '']: readonly string[]) => first.replace(/ {2,}.*/, '');

describe('everswarm status with services', () => {
  it('counts them in one line if all is well', async () => {
    const it = await clusterWith([LISTED.healthy('web'), LISTED.done('migrate'), LISTED.stopped('old')]);
    const { out } = await it.run('status');
    assert.equal(titleOf(out), 'demo in eu-west-1: healthy');
    assert.deepEqual(out.slice(1, 6), ['', '· old is scaled to 0.', '', 'services  1 healthy, 1 done, 1 stopped', '']);
  });

  it('forgets an unregistered task if its service has been restarted since the controller looked', async () => {
    const showStatus = async (secondsSinceUpdate: number) => {
      const it = await clusterWith([`web replicated 1 1 0 0 ${secondsSinceUpdate} - - -`]);
      const tasks = [{ id: 'a', service: 'web', slot: '1', state: 'needs-person', restarts: 0 }] as const;
      await it.store.putRevised('registration', { revision: 1, listedAt: NOW - 40_000, tasks, verified: [] }, []);
      return (await it.run('status')).out.join('\n');
    };
    assert.match(await showStatus(3600), /web +failing/);
    assert.match(await showStatus(20), /services +1 healthy/);
  });

  it('begins with each app: its address, its release and its last backup', async () => {
    const cluster = withIngress(serving());
    report(cluster, [], { addressed: [addressed('shop_eu_web', { host: 'eu.example.com' })] });
    cluster.records.backupCheck = { at: NOW, volumes: { 'volume:shop_data': { since: 0, newest: NOW - 5 * HOUR } } };
    const it = await clusterWith(['shop_db', 'shop_eu_web'].map(LISTED.healthy), [], { cluster });
    const event = { at: NOW - 2 * HOUR, kind: 'action', name: 'deploy', reason: '', fence: undefined } as const;
    await it.store.log([
      { ...event, subject: 'shop', release: { number: 4, commit: '7451f1e' } },
      { ...event, subject: 'shop_eu', release: { number: 9 } },
      { ...event, subject: 'gone', release: { number: 1 } },
    ]);
    assert.deepEqual((await it.run('status')).out.slice(2, 5), [
      'shop      release 4 (7451f1e), 2 h ago; last backup 5 h ago',
      'shop_eu   http://eu.example.com/',
      '          release 9, 2 h ago',
    ]);
  });

  it('counts a job as scheduled, and leaves out its runs', async () => {
    const job = 'report replicated 0 0 0 0 3600 qj - -';
    const { out } = await (await clusterWith([job, LISTED.crashing('report-202601020130', 'qj')])).run('status');
    assert.deepEqual(out.slice(1, 4), ['', 'services  1 scheduled', '']);
  });

  it('shows a job in trouble until a run succeeds, also without a manager, and exits with 0', async () => {
    const statusAfter = async (outcomes: readonly RunOutcome[], ...flags: string[]) => {
      const it = await clusterWith(['report replicated 0 0 0 0 3600 j - -']);
      const runs = outcomes.map((outcome, back) => ({ due: NOW - back * 60_000, outcome, exitCode: 3 }));
      const schedule = { expression: '* * * * *', timezone: 'UTC', timeout: 60_000 };
      const jobs = [{ name: 'report', schedule, decidedUntil: NOW, runs }];
      await it.store.putRevised('jobs', { revision: 1, jobs }, []);
      return it.run('status', ...flags);
    };
    const { exit, out } = await statusAfter(['running', 'failed', 'failed', 'succeeded']);
    assert.deepEqual([exit, titleOf(out)], [0, 'demo in eu-west-1: 1 service in trouble, cluster healthy']);
    assert.deepEqual(out.slice(3, 5), [
      '  ✗ report  failing: its last 2 runs failed (exit code 3)',
      '  → Run `everswarm logs report`.',
    ]);
    assert.match((await statusAfter(['missed'], '--no-ask')).out.join('\n'), /✗ report .*its last run was missed/);
    assert.equal((await statusAfter(['succeeded', 'failed'])).out[2], 'services  1 scheduled');
  });

  it('shows a failed deployment until the next one, unless its stack is long gone, and exits with 0', async () => {
    const it = await clusterWith([LISTED.healthy('shop_web')]);
    const at = it.clock.now() - 2 * 3_600_000;
    const failed = { at, kind: 'action-failed', name: 'deploy', reason: 'release 4 failed', fence: undefined } as const;
    await it.store.log(['shop', 'gone'].map((subject) => ({ ...failed, subject })));
    const { exit, out } = await it.run('status');
    assert.deepEqual([exit, titleOf(out)], [0, 'demo in eu-west-1: a release of shop has failed, cluster healthy']);
    assert.deepEqual(out.slice(2, 4), [
      '! The last release of shop has failed. That was 2 h ago, and its changes may not be live.',
      '  → Deploy a corrected version with `everswarm deploy shop`, which keeps the data.',
    ]);
    assert.match((await it.run('doctor')).out.join('\n'), /The last release of shop has failed/);
    await it.store.log([{ ...failed, subject: 'shop', kind: 'action' }]);
    assert.equal(titleOf((await it.run('status')).out), 'demo in eu-west-1: all services run, cluster healthy');
  });

  it('offers a restore after a failed deployment only while its stack has trouble', async () => {
    const next = 'everswarm rollback shop --restore shop_data';
    const namesIt = async (listed: string) => {
      const it = await clusterWith([listed]);
      const failed = { kind: 'action-failed', name: 'deploy', subject: 'shop', reason: '', fence: undefined } as const;
      const at = it.clock.now();
      await it.store.log([{ ...failed, at, failure: { at, down: [], restore: { command: next, takenAt: at } } }]);
      return (await it.run('status')).out.join(' ').includes(next);
    };
    assert.equal(await namesIt(LISTED.crashing('shop_web')), true);
    assert.equal(await namesIt(LISTED.healthy('shop_web')), false);
  });

  it('shows those in trouble first, also before the controller has seen them, and exits with 0', async () => {
    const listed = [LISTED.healthy('db'), LISTED.crashing('api'), LISTED.crashing('web'), LISTED.starting('new')];
    const it = await clusterWith(listed, [reported('web'), reported('db'), reported('removed')]);
    const { exit, out } = await it.run('status');
    assert.deepEqual([exit, titleOf(out)], [0, 'demo in eu-west-1: 2 services in trouble, cluster healthy']);
    assert.deepEqual(out.slice(2, 9), [
      'services  2 in trouble, 1 starting, 1 recovering',
      `  ✗ web  down for 12 min: ${CRASHES}`,
      `  ✗ api  failing: ${CRASHES}`,
      '  … new  starting: 1 of 2 tasks run',
      '  … db   works again',
      '  → Run `everswarm logs web` and `everswarm logs api`.',
      '',
    ]);
    const { whole, services } = JSON.parse((await it.run('status', '-o', 'json')).out.join('\n'));
    assert.deepEqual([whole, services.total, services.list[0].since], [true, 4, '2026-01-02T02:52:05.000Z']);
  });

  it('shows a service that Swarm repeats, but not as trouble', async () => {
    const { out } = await (await clusterWith(['seed replicated 1 1 0 0 100 a - -'])).run('status');
    assert.equal(titleOf(out), 'demo in eu-west-1: healthy');
    assert.match(
      out.join('\n'),
      /services {2}1 repeating\n {2}… seed {2}repeating: it ends with exit code 0, and Swarm/,
    );
  });

  it('shows a worker between two rounds as starting, unless it has been reported as never healthy', async () => {
    const listed = ['worker replicated 0 0 1 0 5000 b - -'];
    const shown = async (watched: readonly WatchedService[]) =>
      (await (await clusterWith(listed, watched)).run('status')).out.join('\n');
    assert.match(await shown([]), /services {2}1 starting/);
    const why = '0 of 1 task runs';
    const trouble = { name: 'worker', kind: 'tasks', cause: 'unhealthy', why, since: NOW - HOUR, toldAt: NOW } as const;
    assert.match(await shown([trouble]), /worker {2}down for 60 min: 0 of 1 task runs/);
  });

  it('excuses a start for ten minutes', async () => {
    const title = async (seconds: number) =>
      titleOf((await (await clusterWith([LISTED.starting('web', seconds)])).run('status')).out);
    assert.match(await title(590), /: 1 service starting, cluster healthy$/);
    assert.match(await title(610), /: 1 service in trouble, cluster healthy$/);
  });

  it('names a service that opts out of messages, but not in the first line', async () => {
    const { out } = await (await clusterWith([LISTED.crashing('preview', 'q')])).run('status');
    assert.equal(titleOf(out), 'demo in eu-west-1: healthy');
    assert.equal(out[3], `  ✗ preview  failing: ${CRASHES}; no mail is sent, because of its label everswarm.notify`);
  });

  it("shows the controller's verdict if no manager is asked, or none has a quorum", async () => {
    const watched = [reported('web'), reported('db', { worksSince: NOW })];
    const news = ['  ✗ web  down for 12 min: 0 of 2 tasks run', '  … db   works again'];
    const { out } = await (await clusterWith([], watched)).run('status', '--no-ask');
    assert.match(out[0] ?? '', /: 1 service in trouble, cluster healthy at the last check/);
    assert.ok(out.join('\n').includes(["services  at the controller's last check", ...news].join('\n')));

    const cluster = healthyCluster();
    for (const id of [M1, M2]) terminate(cluster, id);
    const lost = await (await clusterWith([], watched, { cluster })).run('status');
    assert.equal(lost.exit, 3);
    assert.ok(
      lost.out
        .join('\n')
        .includes(['services  unknown: the Swarm has no leader that could list the services', ...news].join('\n')),
    );
  });

  it('keeps the machines on the screen if 200 services fail', async () => {
    const listed = Array.from({ length: 200 }, (_, number) => LISTED.crashing(`shop_service-${number}`));
    const it = await clusterWith(listed, [], { columns: 80 });
    const { out } = await it.run('status');
    assert.ok(out.length <= 24 && out.every((line) => widthOf(line) <= 80), out.join('\n'));
    assert.ok(out.includes('  … and 194 more (--all shows them)'));
    assert.equal((await it.run('status', '--all')).out.filter((line) => line.includes('✗')).length, 200);
    const { findings } = JSON.parse((await it.run('doctor', '-o', 'json')).out.join('\n'));
    assert.match(findings[10].what, /^190 more services in trouble: /);
  });
});

describe('everswarm doctor with services', () => {
  it('does not say that there are none while all managers are silent', async () => {
    const cluster = healthyCluster();
    for (const id of [M1, M2, M3]) cluster.probes?.set(id, { kind: 'silent', why: 'timeout', reason: 'late' });
    const { out } = await (await clusterWith([], [], { cluster })).run('doctor');
    assert.ok(out.includes('services     - skipped  unknown: too few managers answer'));
  });

  it('warns of more services than the reports are sure to have room for', async () => {
    const listed = Array.from({ length: 301 }, (_, number) => LISTED.starting(`shop_${number}`));
    const { out } = await (await clusterWith(listed, [])).run('doctor');
    assert.match(out.join(' '), /there are 301 services; with more than 300/);
  });

  it('sums up the checks that pass at a terminal, and lists them with --all', async () => {
    const it = await clusterWith([LISTED.healthy('web')], [], { columns: 100 });
    const brief = (await it.run('doctor')).out.join('\n');
    const rows = (await it.run('doctor', '--all')).out.filter((line) => line.includes('✓ ok'));
    assert.match(brief, new RegExp(`✓ ${rows.length} checks passed: services, `));
    assert.doesNotMatch(brief, /✓ ok/);
  });

  it('names those in trouble first, and exits with 0', async () => {
    const it = await clusterWith([LISTED.crashing('web'), LISTED.starting('new')], [reported('web')]);
    const { exit, out } = await it.run('doctor');
    assert.equal(exit, 0);
    assert.match(out[0] ?? '', /^demo in eu-west-1: 1 service in trouble; \d warning/);
    assert.deepEqual(
      out.slice(2, 4).map((line) => line.trim()),
      [
        `services     ! warning  web is down for 12 min: ${CRASHES}`,
        "→ Read the service's errors with `everswarm logs web`. " +
          'If a finished release has caused this, undo it with `everswarm rollback STACK`.',
      ],
    );
  });
});

describe('a cluster that refuses the list of its services', () => {
  for (const code of ['DocumentMissing', 'AccessDeniedException']) {
    it(`is still whole if it answers ${code}, and its services are unknown`, async () => {
      const it = await clusterWith([], [], {
        run: async ({ instanceIds }) => new Map(instanceIds.map((id) => [id, { kind: 'failed', code, reason: 'no' }])),
      });
      for (const command of ['status', 'doctor']) {
        const { exit, out } = await it.run(command);
        assert.equal(exit, 0);
        assert.match(out.join('\n'), /^services .* unknown: .* your role may not run it$/m);
      }
    });
  }
});
