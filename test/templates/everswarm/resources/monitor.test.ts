import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python } from './python.ts';

/**
 * Runs one round of the monitor for each step, in which that step fails. Prints the steps that did not run then. The
 * steps and the threads are replaced, because they would change this computer.
 */
const PROGRAM = `
from unittest.mock import Mock
from everswarm.resources import monitor
for name in ("TaskReader", "KillRecorder", "ContainerStarts", "DiskWatch", "LogMeter", "take_sample", "rank_tasks",
             "is_engine_running"):
    setattr(monitor, name, Mock())
steps = {
    "subscribe": monitor.ContainerStarts().subscribe, "refresh": monitor.TaskReader().refresh,
    "sample": monitor.take_sample, "rank": monitor.rank_tasks, "record": monitor.KillRecorder().update,
    "disk": monitor.DiskWatch().check, "logs": monitor.LogMeter().update,
}
pause, skipped = monitor.ContainerStarts().wait, {}
monitor.threading = Mock(Thread=lambda target, daemon: Mock(is_alive=lambda: not pause.called))
for failing in steps:
    pause.reset_mock()
    for name, step in steps.items():
        step.reset_mock()
        step.side_effect = KeyError("Size") if name == failing else None
    monitor.main()
    skipped[failing] = [name for name, step in steps.items() if not step.called]
print(json.dumps(skipped))`;

describe('a round of the monitor', () => {
  it('skips only the steps that need the result of a failed step', async () => {
    const skipped = await python(PROGRAM, ['no-socket', 'no-run', 'no-state', 'no-docker']);
    const expected = {
      subscribe: [],
      refresh: [],
      sample: ['rank', 'record'],
      rank: [],
      record: [],
      disk: [],
      logs: [],
    };
    assert.deepEqual(skipped, expected);
  });
});
