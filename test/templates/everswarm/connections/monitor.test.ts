import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { python } from '../resources/python.ts';

/** Starts the monitor without its threads, which would change this computer, and then starts a task. */
const PROGRAM = `
from unittest.mock import Mock
from everswarm.resources import monitor, running_tasks
reader = running_tasks.TaskReader(running_tasks.Kernel())
monitor.TaskReader = lambda kernel: reader
for name in ("KillRecorder", "watch_pressure", "watch_commands", "watch_connections", "watch_managers"):
    setattr(monitor, name, Mock())
monitor.threading = Mock(Thread=lambda target, daemon: Mock(start=target, is_alive=lambda: False))
monitor.main()
monitor.watch_managers.assert_called_once()

task = {"Id": "late", "Labels": {"com.docker.swarm.service.name": "shop_web"}, "State": {"Pid": 7}}
running_tasks.read_engine, running_tasks.inspect_container = Mock(return_value=[task]), Mock(return_value=task)
reader.refresh()
list_containers = monitor.watch_connections.call_args.args[-1]
print(json.dumps([one["Id"] for one in list_containers()]))`;

describe('the monitor', () => {
  it('watches the connections to managers, and those of a task that starts after the monitor', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-monitor-'));
    const paths = ['docker.sock', 'run', 'state', 'docker'].map((name) => join(folder.path, name));
    assert.deepEqual(await python(PROGRAM, paths), ['late']);
  });
});
