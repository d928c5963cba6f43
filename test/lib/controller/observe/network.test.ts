import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { CommandRunner } from '../../../../lib/aws/ssm/run-command.ts';
import { observeNetwork } from '../../../../lib/controller/observe/network.ts';

const [MANAGER, WORKER] = ['i-0000000a', 'i-0000000b'];

/** Takes what the manager and the worker print beside their usual lines. */
async function observe(listed: readonly string[], checked: readonly string[]) {
  const sent: unknown[] = [];
  const run: CommandRunner['run'] = async ({ instanceIds: [id = ''], parameters }) => {
    sent.push(parameters);
    const lines = id === MANAGER ? ['lookups AAAA', ...listed] : ['forwarding 0 0', 'names ok 0', ...checked];
    const stdout = ['everswarm-network 1', `instance ${id}`, ...lines, 'end', ''].join('\n');
    return new Map([[id, { kind: 'finished', exitCode: 0, stdout, stderr: '' }]]);
  };
  const seen = await observeNetwork({ runner: { run } as CommandRunner, via: MANAGER, instanceIds: [WORKER] });
  return { parameters: sent.at(-1), count: seen.get(WORKER)?.unregisteredTasks };
}

describe('the check of the network', () => {
  it('tells the machines which tasks may restart, and reads how many are unregistered', async () => {
    assert.deepEqual(await observe(['restartable BBBB'], ['unregistered 2']), {
      parameters: { step: 'check', lookups: 'AAAA', restartable: 'BBBB' },
      count: 2,
    });
  });

  it('continues without that list if it is missing or garbled', async () => {
    for (const listed of [[], ['restartable $(id)']]) {
      assert.deepEqual(await observe(listed, []), { parameters: { step: 'check', lookups: 'AAAA' }, count: undefined });
    }
  });
});
