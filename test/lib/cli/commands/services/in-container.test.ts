import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OutputClosedError } from '../../../../../lib/cli/terminal/own-streams.ts';
import { OperateError } from '../../../../../lib/operate/errors.ts';
import type { ContainerRunner } from '../../../../../lib/services/swarm/terminal/in-container.ts';
import { createServicesWorld } from '../../services-world.ts';

/** The command line with containers in which each command writes `hello` and ends with 7. */
async function createWorld(containers: Partial<ContainerRunner> = {}) {
  const commands: object[] = [];
  const it = await createServicesWorld(
    {},
    {
      containers: {
        async execute(command, streams) {
          commands.push(command);
          await streams.write('output', Buffer.from('hello'));
          return 7;
        },
        async runOnce(command, streams, waiting) {
          commands.push(command);
          waiting('the task is preparing');
          await streams.write('output', Buffer.from('hello'));
          return 7;
        },
        ...containers,
      },
    },
  );
  return { ...it, commands };
}

const plain = { service: 'web', env: [], user: '', directory: '' };

describe('everswarm exec', () => {
  it('passes everything after the service to the command, and returns its exit code', async () => {
    const it = await createWorld();
    assert.deepEqual(await it.run('exec', 'web', 'ls', '-l', '--', '-c'), { exit: 7, out: ['hello'], notes: [] });
    assert.deepEqual(it.commands, [{ ...plain, task: '', command: ['ls', '-l', '--', '-c'] }]);
  });

  it('accepts what people type for docker compose exec', async () => {
    const it = await createWorld();
    it.variables['TOKEN'] = 's3cret';
    const options = ['-it', '--index', '2', '-e', 'A=1=2', '-eTOKEN', '-e', 'UNSET', '-u', 'root', '-w', '/srv'];
    assert.equal((await it.run('exec', ...options, 'web', 'sh')).exit, 7);
    const env = ['A=1=2', 'TOKEN=s3cret'];
    const expected = { service: 'web', env, user: 'root', directory: '/srv', task: '2', command: ['sh'] };
    assert.deepEqual(it.commands, [expected]);
  });

  it('exits with 125 if the command did not run, because the command can use all other codes', async () => {
    const it = await createWorld({
      execute: () => Promise.reject(new OperateError('EngineRefused', 'no task runs', 'See `everswarm ps --all`.')),
    });
    assert.deepEqual(await it.run('exec', 'web', 'ls'), {
      exit: 125,
      out: [],
      notes: ['error: no task runs', '  See `everswarm ps --all`.'],
    });
    for (const words of [['web'], ['--detach', 'web', 'ls'], ['-e', '=1', 'web', 'ls'], ['-w', 'srv', 'web', 'ls']]) {
      const { exit, notes } = await it.run('exec', ...words);
      assert.equal(exit, 125, words.join(' '));
      assert.match(notes.join('\n'), /^error: /);
    }
  });

  it('ends without a message if the output is closed, as by `head`', async () => {
    const it = await createWorld({ execute: () => Promise.reject(new OutputClosedError(new Error('EPIPE'))) });
    assert.deepEqual(await it.run('exec', 'web', 'yes'), { exit: 141, out: [], notes: [] });
  });
});

describe('everswarm run', () => {
  it('says why the command has not started, and returns its exit code', async () => {
    const it = await createWorld();
    const { exit, out, notes } = await it.run('run', '--rm', 'web', './migrate', '--all');
    assert.deepEqual([exit, out, notes], [7, ['hello'], ['waiting: the task is preparing']]);
    assert.deepEqual(it.commands, [{ ...plain, command: ['./migrate', '--all'] }]);
  });
});
