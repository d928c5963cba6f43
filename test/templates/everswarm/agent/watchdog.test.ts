import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { python } from '../resources/python.ts';

/**
 * Runs the watchdog's own loop for half an hour with an agent that holds no connection, and prints the seconds at which
 * the agent was restarted. A document runs each minute until the given second.
 */
const PROGRAM = `
import contextlib, pathlib
from unittest.mock import MagicMock
from everswarm.agent import reconnect, watchdog
from everswarm.agent.sighting import Sighting
now, restarts = 0, []
def sleep(seconds):
    global now
    now += seconds
    if now % 60 == 0 and now <= int(sys.argv[2]):
        pathlib.Path(sys.argv[1]).write_text(str(now))
    if now >= 1800:
        raise KeyboardInterrupt()
watchdog.time = MagicMock(monotonic=lambda: now, sleep=sleep)
watchdog.sight_agent = lambda: Sighting("agent.service", frozenset(["1"]), False, [])
watchdog.delete_leftovers = MagicMock(side_effect=FileNotFoundError())
reconnect.subprocess = MagicMock(run=lambda *_, **__: restarts.append(now))
reconnect.print = MagicMock()
with contextlib.suppress(KeyboardInterrupt):
    watchdog.main()
print(json.dumps(restarts))`;

describe("the watchdog's loop", () => {
  it('restarts the agent only after documents have stopped arriving, even if the cleanup keeps failing', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-watchdog-'));
    assert.deepEqual(await python(PROGRAM, [join(folder.path, 'last-command'), '1200']), [1440, 1680]);
  });

  it('reports that it has seen no connection, and keeps counting its restarts after its own restart', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-watchdog-'));
    const report = join(folder.path, 'agent-watchdog');
    await writeFile(report, 'connected 3');
    await python(PROGRAM, [join(folder.path, 'last-command'), '1200']);
    assert.equal(await readFile(report, 'utf8'), 'unconnected 5');
  });
});
