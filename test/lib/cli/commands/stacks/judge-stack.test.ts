import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ContainerRunner } from '../../../../../lib/services/swarm/terminal/in-container.ts';
import { CREATED_AT, containerFacts, planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { type Answers, createServicesWorld, task } from '../../services-world.ts';

/** So many seconds after the program began. */
const time = (seconds: number) => new Date(Date.parse(CREATED_AT) + seconds * 1000).toISOString();
const OLD = { createdAt: time(-900), changedAt: time(-900) };
const NEW = { createdAt: time(1), changedAt: time(2), container: 'c1', image: 'nginx:2' };

const updated = (State: string, seconds = 1) =>
  service('web', {
    more: { UpdatedAt: time(seconds), UpdateStatus: { State, StartedAt: time(Math.min(seconds, 1)) } },
  });

const wrote = (text: string) => () => ({
  exitCode: 0,
  stderr: `${time(2)} com.docker.swarm.node.id=n,com.docker.swarm.task.id=t ${text}\n`,
});

async function deploy(
  answers: Answers,
  options: { examine?: ContainerRunner['examine']; more?: string; words?: readonly string[] } = {},
) {
  const { examine = async () => containerFacts(), more = '', words = [] } = options;
  const plan = () => planned([write('w', serviceSpec('web'))]);
  const it = await createServicesWorld({ plan, ...answers }, { containers: { examine } });
  for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`])
    it.files.set(path, `services:\n  web:\n    image: nginx:1\n${more}`);
  const ended = await it.runFor(3_600_000, 'deploy', 'shop', '--yes', ...words);
  return { ...ended, managers: it.managers, text: ended.notes.join('\n'), seconds: it.clock.monotonic() / 1000 };
}

describe('a deployment ends with 0', () => {
  const state = () => ({ services: [updated('updating')], tasks: [task('web', 'running', NEW)] });

  it('five seconds after its last task started, although Swarm still watches the update', async () => {
    const { exit, seconds } = await deploy({ state });
    assert.equal(exit, 0);
    assert.ok(seconds >= 5 && seconds <= 8, `${seconds}`);
  });

  it('only when Swarm can no longer roll the update back', async () => {
    const Spec = { ...serviceSpec('web'), UpdateConfig: { FailureAction: 'rollback' } };
    const until = (end: string) => (at: number) => ({
      ...state(),
      services: [{ ...(at < 14 ? updated('updating') : updated(end, 14)), Spec }],
    });
    const good = await deploy({ state: until('completed') });
    assert.deepEqual([good.exit, good.seconds >= 14], [0, true]);
    assert.equal((await deploy({ state: until('rollback_completed') })).exit, 1);
  });

  it('only after the time that the file sets with monitor', async () => {
    const { exit, seconds, text } = await deploy(
      { state: (at) => (at < 60 ? state() : { ...state(), services: [updated('completed', 60)] }) },
      { more: '    deploy: { update_config: { monitor: 60s } }\n' },
    );
    assert.deepEqual([exit, seconds >= 60], [0, true]);
    assert.match(text, /Swarm watches the new version/);
  });

  it('if it wants the version to which Swarm is rolling back', async () => {
    const services = [updated('rollback_started', -5)];
    // At 0, the rollback ends between the plan and the first look.
    for (const end of [0, 4]) {
      const { exit, text } = await deploy({
        plan: () => planned([write('web', serviceSpec('web'), serviceSpec('web'))], { services }),
        state: (at) =>
          at < end
            ? { services, tasks: [task('web', 'starting', OLD)] }
            : { services: [updated('rollback_completed', end + 0.5)], tasks: [task('web', 'running', OLD)] },
      });
      assert.equal(exit, 0, text);
    }
  });

  it('with replicas: 0', async () => {
    assert.equal((await deploy({ state: () => ({ services: [service('web', { replicas: 0 })] }) })).exit, 0);
  });
});

describe('a failed deployment', () => {
  const crashed = task('web', 'failed', { ...NEW, exitCode: 137, isOutdated: true });
  const rollingBack: Answers = {
    docker: wrote('\u001b[2Jout of cheese'),
    state: (at) => ({
      services: [updated('rollback_started', 2)],
      tasks: [crashed, task('web', at < 20 ? 'starting' : 'running', { createdAt: time(3) })],
    }),
  };

  it('explains itself, waits for the rollback, and says what runs', async () => {
    const examine: ContainerRunner['examine'] = async (place) => {
      assert.deepEqual(place, { machine: 'i-0000000a', container: 'c1' });
      return containerFacts({ isOutOfMemory: true, memoryLimit: 2 ** 26 });
    };
    const { exit, notes, seconds } = await deploy(rollingBack, { examine });
    assert.deepEqual([exit, seconds >= 20], [1, true]);
    assert.deepEqual(notes.slice(notes.indexOf('')), [
      '',
      'error: shop_web: Swarm rolled it back: exit code 137 (on 10.42.0.10)',
      '  The task wrote:',
      '  │ out of cheese',
      '  The kernel killed it for lack of memory. Its limit is 64 MiB: raise deploy.resources.limits.memory.',
      '',
      'web: waiting for the previous version',
      '',
      'What runs now:',
      '  web  1 of 1  the previous version is back  nginx:1',
      '',
      'error: shop does not run as deployed',
      '  See `everswarm ps shop` and `everswarm logs shop_web`.',
      '',
      'This command created web. Swarm rolled web back.',
      'Fix the cause, and run `everswarm deploy shop` again.',
    ]);
  });

  it('does not claim that the previous version is back if the time is over first', async () => {
    const { exit, text } = await deploy(rollingBack, { words: ['--timeout', '10s'] });
    assert.equal(exit, 1);
    assert.match(text, /web {2}0 of 1 {2}the previous version {2}nginx:1/);
  });

  it("shows the last lines although the task's machine can't be asked, also as JSON", async () => {
    const examine = () => Promise.reject(new Error('it does not answer'));
    const { exit, text, out } = await deploy(rollingBack, { examine, words: ['-o', 'json'] });
    assert.equal(exit, 1);
    assert.match(text, /│ out of cheese\n.*gave no details: it does not answer/);
    assert.deepEqual(JSON.parse(out.join('\n')).failures[0].lines, ['out of cheese']);
  });

  it('fails again with nothing to change, while an earlier version runs', async () => {
    const failed = task('web', 'failed', { createdAt: time(-50), exitCode: 3 });
    const { exit, text } = await deploy({
      plan: () => planned([]),
      state: () => ({
        services: [updated('paused', -60)],
        tasks: [failed, task('web', 'running', { ...OLD, image: 'nginx:0', isOutdated: true })],
      }),
    });
    assert.equal(exit, 1);
    assert.match(text, /Swarm paused its update: exit code 3/);
    assert.match(text, /web {2}0 of 1 {2}as deployed +nginx:1\n +1 of 1 {2}an earlier version {2}nginx:0/);
  });

  it('is one that Swarm rolls back while the manager finds nothing to change', async () => {
    const services = [updated('rollback_completed', -1)];
    const newer = serviceSpec('web', { image: 'nginx:2' });
    const { exit } = await deploy({
      plan: () => planned([write('web', newer, newer)], { services }),
      state: () => ({ services, tasks: [task('web', 'running', OLD)] }),
    });
    assert.equal(exit, 1);
  });

  it('does not become the previous deployment when only its tasks start again', async () => {
    const kept = [{ Name: 'k', at: CREATED_AT, Labels: { 'everswarm.kept': 'good' } }];
    const tasks = [{ service: 'id-web', state: 'failed', desired: 'shutdown', isOutdated: false }];
    const writes = [write('web', serviceSpec('web'), serviceSpec('web'))];
    const { managers } = await deploy({
      plan: () => planned(writes, { services: [service('web')], facts: { kept, tasks } }),
    });
    const { about } = managers.requests.find(({ action }) => action === 'begin') ?? assert.fail();
    assert.equal(JSON.parse(String(about)).hasSpecs, false);
  });

  it('is one whose task crashes every 12 seconds, once that has happened', async () => {
    const run = (number: number, at: number) => {
      const createdAt = number * 12 - 18;
      const times = { createdAt: time(createdAt), changedAt: time(at < createdAt + 12 ? createdAt : createdAt + 12) };
      if (at < createdAt) return [];
      if (at >= createdAt + 12) return [task('web', 'failed', { ...times, exitCode: 1 })];
      return [task('web', at < createdAt + 2 ? 'starting' : 'running', times)];
    };
    const { exit } = await deploy({
      plan: () => planned([]),
      state: (at) => ({ services: [service('web')], tasks: [0, 1, 2, 3, 4, 5].flatMap((number) => run(number, at)) }),
    });
    assert.equal(exit, 1);
  });
});
