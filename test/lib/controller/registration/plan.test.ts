import assert from 'node:assert/strict';
import { it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { CommandRunner } from '../../../../lib/aws/ssm/run-command.ts';
import { MINUTE } from '../../../../lib/base/time.ts';
import type { UnregisteredTask } from '../../../../lib/cluster/services/unregistered.ts';
import { checkRegistrations } from '../../../../lib/controller/registration/commands.ts';
import { planRegistrations, type TaskRegistration } from '../../../../lib/controller/registration/plan.ts';

const TASK = { service: 'web', slot: '1', nodeId: 'n', running: 1, cure: 'force', grace: 10, isWatched: true } as const;
type Check = readonly [taskId?: string, verdict?: TaskRegistration];

/** Runs one check a minute. Returns the restarted tasks, and the states after the last check. */
function runChecks(...checks: readonly Check[]) {
  let entries: readonly UnregisteredTask[] = [];
  const restarted: string[] = [];
  for (const [minute, [id, verdict]] of checks.entries()) {
    const running = id ? [{ ...TASK, id }] : [];
    const verdicts = new Map(id && verdict ? [[id, verdict]] : []);
    const plan = planRegistrations(entries, { running, verdicts, mayAct: true, now: minute * MINUTE });
    entries = plan.entries;
    restarted.push(...plan.restarts.map((task) => task.id));
  }
  return { restarted: restarted.join(''), states: entries.map(({ state }) => state) };
}

const startUnregistered = (id: string): Check[] => [[], [id], [id, 'starting'], [id, 'unregistered']];

it('a replica needs a person after three restarts have not helped', () => {
  assert.deepEqual(runChecks(...[...'abcd'].flatMap(startUnregistered)), {
    restarted: 'abc',
    states: ['needs-person'],
  });
});

it('restarts that have helped do not count against later ones', () => {
  const checks = [...'abcd'].flatMap((id): Check[] => [...startUnregistered(id), [`${id}2`, 'registered']]);
  assert.deepEqual(runChecks(...checks), { restarted: 'abcd', states: [] });
});

it('a task that survives its restart for ten minutes needs a person', () => {
  assert.deepEqual(runChecks(...Array<Check>(11).fill(['a', 'unregistered'])).states, ['needs-person']);
});

it("an old task needs a person, also while its machine doesn't answer", () => {
  assert.deepEqual(runChecks(['a', 'old'], ['a']), { restarted: '', states: ['needs-person'] });
});

it("a worker's verdict on another machine's task doesn't count", async () => {
  const lines = ['own', 'other'].map((id) => JSON.stringify({ id, verdict: 'unregistered' }));
  const list = gzipSync(['total 2', ...lines].join('\n')).toString('base64');
  const stdout = `everswarm-registration 1\ninstance i-1\ntasks ${list}\nend\n`;
  const run: CommandRunner['run'] = async () =>
    new Map([['i-1', { kind: 'finished', exitCode: 0, stdout, stderr: '' }]]);
  const verdicts = await checkRegistrations(Object({ runner: { run } }), [
    { instanceId: 'i-1', taskIds: ['own'] },
    { instanceId: 'i-2', taskIds: ['other'] },
  ]);
  assert.deepEqual([...verdicts.keys()], ['own']);
});
