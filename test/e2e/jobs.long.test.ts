import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { canRunRealMachines } from '../../lab/state.ts';
import type { formatJobAsJson } from '../../lib/services/commands/jobs/job-overview.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { waitForController } from './wait-for-controller.ts';

/** Half a year from now. */
const FAR_MONTH = ((new Date().getUTCMonth() + 6) % 12) + 1;

const COMPOSE = `
x-base: &base { image: busybox, init: true, stop_grace_period: 1s }
x-often: &often { labels: { everswarm.schedule: "* * * * *" } }
services:
  web: { <<: *base, command: httpd -f }
  report:
    <<: *base
    command: sh -c 'until nc web 80 -e true; do sleep 1; done; echo report with $$(cat /run/secrets/password)'
    restart: "no"
    depends_on: [web]
    secrets: [password]
    deploy: *often
  broken: { <<: *base, command: sh -c 'echo no luck >&2; exit 3', tty: true, deploy: *often }
  long:
    <<: *base
    command: sh -c 'while cat /etc/motd; do sleep 5; done'
    volumes: [./motd.txt:/etc/motd]
    secrets: [password]
    deploy: *often
  hanging:
    <<: *base
    command: sleep 1000000
    deploy: { labels: { everswarm.schedule: "* * * * *", everswarm.timeout: 10s } }
  rare:
    <<: *base
    command: echo tried by hand
    deploy: { labels: { everswarm.schedule: "30 4 15 ${FAR_MONTH} *", everswarm.timezone: Asia/Tokyo } }
secrets:
  password: { file: ./password.txt }
`;

type Job = ReturnType<typeof formatJobAsJson>;

/** Each test continues from the last one. */
describe('jobs on a schedule', { skip: !canRunRealMachines() && 'simulated machines have no Docker' }, () => {
  const { get, lastTests } = sharedCluster('services');
  let folder: ServiceFolder;
  const succeed = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await folder.everswarm(words);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  const docker = (...words: string[]) => get().stage.engines.onLeader(['docker', ...words]);
  /** Waits until the first run of each of these jobs is in none of these states. */
  const firstRuns = (names: readonly string[], isOpen: (name: string, outcome: string) => boolean) => {
    const wait = async () => {
      for (;;) {
        const jobs: readonly Job[] = JSON.parse(await succeed('jobs', '-o', 'json'));
        const runs = names.map((name) => jobs.find((job) => job.name === `shop_${name}`)?.runs.at(-1));
        if (!runs.some((run, at) => run === undefined || isOpen(names[at] ?? '', run.outcome))) return runs;
        await sleep(2_000);
      }
    };
    return waitForController(get().stage, wait());
  };

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    await folder.write('compose.yaml', COMPOSE);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('are deployed without a run, and can be tried by hand', async () => {
    const plan = await succeed('deploy', 'shop', '--yes');
    assert.match(plan, /in Asia\/Tokyo.*\n +next \w+ \d+-\d+-15 04:30\n( +then .*-15 04:30\n){2}/);
    const [shown, tried] = await Promise.all([succeed('jobs', 'rare'), succeed('run', 'rare')]);
    assert.match(shown, /-15 04:30 +next, in \d+ d\n +no run yet/);
    assert.equal(tried, 'tried by hand\n');
  });

  it('run at their time, and show their exit codes and their output', async () => {
    const isOpen = (name: string, outcome: string) =>
      outcome === 'starting' || (outcome === 'running' && name !== 'long');
    const runs = await firstRuns(['report', 'broken', 'long'], isOpen);
    assert.deepEqual(
      runs.map((run) => `${run?.outcome} ${run?.exitCode}`),
      ['succeeded 0', 'failed 3', 'running undefined'],
    );
    const [report, broken, services] = await Promise.all([
      succeed('logs', 'report'),
      succeed('logs', 'broken'),
      succeed('services', 'shop'),
    ]);
    assert.match(report, / shop_report-\d{12}\.1@i-\w+ report with first\n/);
    assert.match(broken, / shop_broken-\d{12}\.1@i-\w+ no luck\n/);
    assert.match(services, /shop_long +running +scheduled job[\s\S]*shop_rare +idle/);
  });

  it('keep a run through a deployment that replaces its files and secrets', async () => {
    const run = (await docker('service', 'ls', '--quiet', '--filter', 'label=everswarm.job=shop_long')).trim();
    await folder.write('motd.txt', 'changed\n');
    await folder.write('password.txt', 'second');
    const plan = await succeed('deploy', 'shop', '--yes', '--prune');
    assert.match(plan, /~ long /);
    assert.doesNotMatch(plan, /-\d{12}/);
    assert.match(await docker('service', 'ps', '--format', '{{.CurrentState}}', run), /^Running [^\n]*\n?$/);
    assert.equal(await docker('service', 'ls', '--quiet', '--filter', 'label=everswarm.job=shop_rare'), '');
  });

  it('are ended at their time limit, and their failures are logged', async () => {
    const [run] = await firstRuns(['hanging'], (_, outcome) => outcome === 'starting' || outcome === 'running');
    assert.equal(run?.outcome, 'timed-out');
    assert.match(await succeed('events', '--limit', '100'), /shop_broken.*exited with 3/);
  });

  it('are removed with their stack, also a run that is under way', async () => {
    const { code, stdout, stderr } = await folder.everswarm(['remove', 'shop', '--yes']);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /A run of shop_long is under way/);
    assert.match(stdout, /Removed shop, and \d+ runs of its jobs/);
    for (const kind of ['service', 'secret', 'config']) assert.doesNotMatch(await docker(kind, 'ls'), /shop_/);
  });

  lastTests();
});
