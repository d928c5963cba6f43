import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python } from '../resources/python.ts';

/**
 * Checks an agent every ten seconds for three hours, and prints the seconds at which the agent was restarted. The world
 * is a set of Python expressions of `now` and of `started`, the time of the agent's last start.
 */
const PROGRAM = `
from unittest.mock import MagicMock
from everswarm.agent import reconnect
from everswarm.agent.sighting import Sighting
world, restarts = json.loads(sys.argv[1]), []
def holds(name):
    return eval(world[name], {"holds": holds, "now": now, "started": max(restarts, default=0)})
def sight():
    endpoints = [("192.0.2.1", 443)] if holds("connected") else []
    process = frozenset([f"{len(restarts)}-{holds('otherStarts')}"])
    return Sighting("agent.service", process, holds("busy"), endpoints) if holds("runs") else None
def connect(*_, **__):
    if not holds("reachable"):
        raise TimeoutError()
    return MagicMock()
reconnect.socket = MagicMock(create_connection=connect)
reconnect.subprocess = MagicMock(run=lambda *_, **__: restarts.append(now))
reconnect.print = MagicMock()
reconnector = reconnect.Reconnector(sight)
for now in range(0, 3 * 3600, 10):
    reconnector.check(now, holds("command"))
print(json.dumps(restarts))`;

/** The agent is a worker's, which gets a probe every ten minutes while it is connected. */
const WORKER = {
  runs: 'True',
  connected: 'True',
  reachable: 'True',
  busy: 'False',
  command: 'now % 600 == 300 and holds("connected")',
  otherStarts: '0',
};
const listRestarts = (world: Partial<typeof WORKER>): Promise<number[]> =>
  python(PROGRAM, [JSON.stringify({ ...WORKER, ...world })]);
/** The agent loses its connection at 1,000 s, and only a start after `end` connects it again. */
const sleepsAfterOutage = (end: number) => `now < 1000 or started >= ${end}`;

describe("the watchdog's restarts of the SSM agent", () => {
  it('never come for a worker that gets its probes, also if it reconnects every hour', async () => {
    assert.deepEqual(await listRestarts({ connected: 'now % 3600 > 20' }), []);
  });

  it('come ever more rarely for a healthy agent to which nobody sends commands', async () => {
    assert.deepEqual(await listRestarts({ command: 'False' }), [1500, 4510, 10520]);
  });

  it('become rare too if no commands follow an outage', async () => {
    const restarts = await listRestarts({ command: 'False', connected: sleepsAfterOutage(1100) });
    assert.ok(restarts.filter((at) => at > 2 * 3600).length <= 1, String(restarts));
  });

  it('come within ten minutes after an outage, although the new agent holds a useless connection', async () => {
    for (const end of [1300, 1700, 2500, 4500]) {
      const command = `now % 600 == 300 and (${sleepsAfterOutage(end)})`;
      const restarts = await listRestarts({ connected: 'now < 1000 or started > 0', command });
      const afterOutage = restarts.filter((at) => at >= end);
      assert.ok((afterOutage[0] ?? Infinity) < end + 570 && afterOutage.length <= 2, `${end}: ${restarts}`);
    }
  });

  it('come if commands stop although the agent never loses its connection', async () => {
    assert.deepEqual(await listRestarts({ command: `now % 600 == 300 and (${sleepsAfterOutage(1100)})` }), [2400]);
  });

  it('spare a connected agent during a long session', async () => {
    assert.deepEqual(await listRestarts({ command: 'False', busy: 'True' }), []);
  });

  it('never come while commands arrive, also if the connection is of an unknown kind', async () => {
    assert.deepEqual(await listRestarts({ connected: 'False', command: 'now % 60 == 0' }), []);
  });

  it('leave a stopped agent alone', async () => {
    assert.deepEqual(await listRestarts({ runs: 'now < 1000', connected: 'now < 900' }), []);
  });

  it('wake a worker that has slept since the boot', async () => {
    assert.deepEqual(await listRestarts({ connected: 'started > 0' }), [240]);
  });

  it('wait until the network is back, and then come at once', async () => {
    const world = { connected: sleepsAfterOutage(1300), reachable: 'not 1000 <= now < 1300' };
    assert.deepEqual(await listRestarts(world), [1300]);
  });

  it('wait for a command or a session', async () => {
    assert.deepEqual(await listRestarts({ connected: sleepsAfterOutage(1100), busy: 'now < 5000' }), [5000]);
  });

  it('spare an agent that has just connected by itself', async () => {
    assert.deepEqual(await listRestarts({ connected: 'not 1000 <= now < 1220' }), []);
  });

  it("count from a restart by somebody else, such as the boot script's", async () => {
    assert.deepEqual(await listRestarts({ connected: 'started > 0', otherStarts: 'min(now, 600) // 150' }), [840]);
  });

  const OUTAGES = {
    'the network is away': (end: number) => ({ reachable: `not 1000 <= now < ${end}` }),
    'Systems Manager answers with errors': () => ({}),
    'the endpoint has moved': () => ({ reachable: 'now < 1000' }),
    "the agent's health reports open connections": (end: number) => ({
      connected: `${sleepsAfterOutage(end)} or (now > ${end} and now % 300 < 90)`,
      command: `now % 600 == 300 and (${sleepsAfterOutage(end)})`,
      reachable: 'now < 1000',
    }),
  };
  for (const [name, worldOf] of Object.entries(OUTAGES)) {
    it(`come within ten minutes after an outage, and four minutes apart, if ${name}`, async () => {
      for (const end of [1010, 1240, 1420, 2200, 4610, 9000]) {
        const restarts = await listRestarts({ connected: sleepsAfterOutage(end), ...worldOf(end) });
        const afterOutage = restarts.filter((at) => at >= end);
        const gaps = restarts.slice(1).map((at, index) => at - (restarts[index] ?? 0));
        const found = `the outage ends at ${end}, restarts at ${restarts}`;
        // The next probe may come too late to prevent one more restart.
        assert.ok(afterOutage.length === 1 || afterOutage.length === 2, found);
        assert.ok(Math.min(...afterOutage) < end + 570 && Math.min(...gaps) >= 240, found);
      }
    });
  }
});
