import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OperateError, RequestNotSentError } from '../../../../../lib/operate/errors.ts';
import type { ContainerRunner } from '../../../../../lib/services/swarm/terminal/in-container.ts';
import { planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { type Answers, createServicesWorld, task } from '../../services-world.ts';

const COMPOSE = `services:
  web: { image: nginx:2, depends_on: [db], deploy: { labels: { everswarm.release: ./migrate --all } } }
  db: { image: postgres }
`;
const former = serviceSpec('web');
const web = serviceSpec('web', { image: 'nginx:2' });
const released = { ...web, Labels: { ...web.Labels, 'everswarm.release': './migrate --all' } };

/**
 * `everswarm deploy shop` with a new version of `web`, which has a release step, and a new database.
 * @param runOnce the step @default succeeds
 */
async function createWorld(runOnce: ContainerRunner['runOnce'] = async () => 0, answers: Answers = {}, terminal = {}) {
  const steps: { readonly command: readonly string[]; readonly after: readonly unknown[] }[] = [];
  const applied: unknown[] = [];
  const it = await createServicesWorld(
    {
      plan: () => {
        const writes = [write('db', serviceSpec('db', { image: 'postgres' })), write('web', released, former)];
        return planned(writes.filter(({ id }) => !applied.includes(id)));
      },
      apply({ ids }) {
        applied.push(...(ids as readonly unknown[]));
        return { done: ids };
      },
      state: () => ({ services: [service('web'), service('db')], tasks: [task('web'), task('db')] }),
      ...answers,
    },
    {
      ...terminal,
      containers: {
        runOnce(command, streams, waiting) {
          steps.push({ command: command.command, after: [...applied] });
          return runOnce(command, streams, waiting);
        },
      },
    },
  );
  it.files.set(`${process.cwd()}/compose.yaml`, COMPOSE);
  it.files.set('compose.yaml', COMPOSE);
  return { ...it, steps, applied, deploy: (...words: string[]) => it.runFor(3_600_000, 'deploy', 'shop', ...words) };
}

describe('a release step', () => {
  it('ends at a timeout that the person wrote, and never at the default', async () => {
    for (const [words, code] of [
      [['--timeout', '20s'], 3],
      [[], 0],
    ] as const) {
      const world: Awaited<ReturnType<typeof createWorld>> = await createWorld((_, streams) =>
        Promise.race([
          world.clock.sleep(1_200_000).then(() => 0),
          new Promise<number>((resolve) => streams.onInterrupt(() => resolve(130))),
        ]),
      );
      const { exit, notes } = await world.deploy('--yes', ...words);
      assert.deepEqual([exit, world.applied.includes('web')], [code, code === 0], notes.join('\n'));
      assert.equal(/has not ended after .* ignores its arguments/.test(notes.join()), code === 0);
    }
  });

  it('leaves its output in a terminal only if it fails, or with --verbose', async () => {
    for (const [code, ...words] of [[0], [1], [0, '--verbose']] as const) {
      const step: ContainerRunner['runOnce'] = async (_, { write }) => {
        await write('output', Buffer.from('first table\nlast table'));
        await world.clock.sleep(2_000);
        return code;
      };
      const world = await createWorld(step, {}, { isWatched: true, columns: 100 });
      const { notes } = await world.deploy('--yes', ...words);
      const kept = code === 0 && words.length === 0 ? [] : ['  first table', '  last table'];
      assert.deepEqual(
        notes.filter((line) => line.endsWith(' table')),
        kept,
      );
      assert.match([...world.live.all, ...notes].join(), /first table/);
    }
  });

  it('is in the plan, and runs after the new database and before the new version', async () => {
    const it = await createWorld(async (_, { write }) => {
      await write('output', Buffer.from('step 1\r\nst'));
      await write('output', Buffer.from('ep 2'));
      return 0;
    });
    it.answers.push('y');
    const { exit, out, notes } = await it.deploy();
    assert.equal(exit, 0, notes.join('\n'));
    assert.ok(out.includes('         first runs ./migrate --all'), out.join('\n'));
    assert.deepEqual(it.steps, [{ command: ['./migrate', '--all'], after: ['db'] }]);
    assert.deepEqual(it.applied, ['db', 'web']);
    const begin = notes.indexOf('web: running ./migrate --all');
    assert.deepEqual(notes.slice(begin + 1, begin + 4), [
      '  step 1',
      '  step 2',
      'web: ./migrate --all succeeded after 0 s',
    ]);
  });

  it('does not run without a yes', async () => {
    const it = await createWorld();
    it.answers.push('n');
    assert.equal((await it.deploy()).exit, 5);
    assert.deepEqual([it.steps, it.applied], [[], []]);
  });

  it('prevents the new version if it fails', async () => {
    const it = await createWorld(async () => 4);
    const { exit, notes } = await it.deploy('--yes', '--no-wait');
    assert.equal(exit, 1);
    assert.deepEqual(it.applied, ['db']);
    assert.deepEqual(notes.slice(-4), [
      'error: web: ./migrate --all ended with exit code 4',
      '',
      'This command created db. It did not change web. It started the release step of web, whose changes to the data stay.',
      'Fix the cause, and run `everswarm deploy shop` again.',
    ]);
  });

  it('prevents the new version if it can not start', async () => {
    const missing = new OperateError('EngineRefused', 'No such image: nginx:2', 'See `everswarm ps --all`.');
    const it = await createWorld(() => Promise.reject(missing));
    const { exit, notes } = await it.deploy('--yes');
    assert.deepEqual([exit, it.applied], [1, ['db']]);
    assert.deepEqual(notes.slice(-5, -1), [
      "error: web: can't run ./migrate --all: No such image: nginx:2",
      '  See `everswarm ps --all`.',
      '',
      'This command created db. It did not change web.',
    ]);
  });

  it('says that it did not start if its session is refused', async () => {
    const refusal = new RequestNotSentError(new OperateError('CommandRefused', 'HTTP 403', 'Ask for the right.'));
    const it = await createWorld(() => Promise.reject(refusal));
    assert.deepEqual((await it.deploy('--yes')).notes.slice(-5, -1), [
      'error: web: the release step ./migrate --all did not start: HTTP 403',
      '  Ask for the right.',
      '',
      'This command created db. It did not change web.',
    ]);
  });

  it('does not run if a service that it needs crashes, but does if another one of the stack does', async () => {
    const crashed = (name: string) =>
      ['a', 'b', 'c'].map((id) =>
        task(name, 'failed', { id, exitCode: 7, container: 'c1', createdAt: '2026-01-02T03:04:06.678901234Z' }),
      );
    const services = [service('web'), service('db')];
    const needed = await createWorld(undefined, {
      state: () => ({ services, tasks: [task('web'), ...crashed('db')] }),
      docker: () => ({ exitCode: 0, stdout: '2026-01-02T03:04:07Z com.docker.swarm.task.id=a no password\n' }),
    });
    const { exit, notes } = await needed.deploy('--yes');
    assert.equal(exit, 1);
    assert.match(
      notes.join('\n'),
      /no release step ran, because a service that it needs does not run: shop_db: 3 tasks/,
    );
    assert.ok(notes.includes('  │ no password'), notes.join('\n'));
    assert.deepEqual([needed.steps, needed.applied], [[], ['db']]);
    const other = await createWorld(undefined, { state: () => ({ services, tasks: [...crashed('web'), task('db')] }) });
    await other.deploy('--yes', '--no-wait');
    assert.deepEqual(other.applied, ['db', 'web'], 'the new version may repair it');
  });

  it('ends with Ctrl-C, by force if it ignores that, and nothing is deployed', async () => {
    const signals: [string, number][] = [];
    const it = await createWorld(async (_, { onInterrupt }) => {
      const { promise, resolve } = Promise.withResolvers<number>();
      const began = it.clock.monotonic();
      onInterrupt((signal) => {
        signals.push([signal, it.clock.monotonic() - began]);
        if (signal === 'KILL') resolve(137);
      });
      it.interrupt();
      return await promise;
    });
    const { exit, notes } = await it.deploy('--yes');
    assert.equal(exit, 130, notes.join('\n'));
    assert.deepEqual(signals, [
      ['INT', 0],
      ['KILL', 10_000],
    ]);
    assert.deepEqual(it.applied, ['db']);
    assert.match(notes.join('\n'), /web: ending .*\n.*you interrupted \.\/migrate --all of web/);
  });

  it('writes nothing into the JSON of the result', async () => {
    const it = await createWorld(async (_, { write }) => {
      await write('output', Buffer.from('migrating\n'));
      return 0;
    });
    const { out } = await it.deploy('--yes', '-o', 'json', '--no-wait');
    assert.deepEqual(JSON.parse(out.join('\n')).releaseSteps, [{ service: 'web', command: ['./migrate', '--all'] }]);
  });
});
