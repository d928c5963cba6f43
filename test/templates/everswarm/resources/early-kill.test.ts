import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { python, writeFiles } from './python.ts';

const PLAY = `
import pathlib, shutil
from everswarm.resources.early_kill import EarlyKill
from everswarm.resources.running_tasks import Kernel
proc = pathlib.Path(sys.argv[1])
early_kill, trigger = EarlyKill(Kernel(str(proc), str(proc / "cgroup"))), proc / "sysrq-trigger"
stalled, requests = 0, []
for second, state in enumerate(json.loads(sys.argv[2])):
    rows = {"MemTotal": "total", "MemAvailable": "available", "CmaFree": "forDevices"}
    (proc / "meminfo").write_text("".join(f"{row}: {state[key] << 10} kB\\n" for row, key in rows.items()))
    (proc / "vmstat").write_text(f"oom_kill {state['kills']}\\npgsteal_kswapd {state['freed']}")
    shutil.rmtree(proc / "cgroup", ignore_errors=True)
    for name, text in state["cgroups"].items():
        (proc / "cgroup" / name).parent.mkdir(parents=True, exist_ok=True)
        (proc / "cgroup" / name).write_text(text)
    if state["stall"] is not None:
        stalled += round(state["stall"] * 1e6)
        (proc / "pressure/memory").write_text(f"some avg10=50.00 total={stalled}\\nfull avg10=50.00 total=0")
    trigger.write_text("")
    early_kill.check(second)
    if trigger.read_text() == "f":
        requests.append(second)
print(json.dumps(requests))`;

/** Plays 30 seconds of a stalled machine, with sizes in MiB. Returns the seconds in which a kill was requested. */
async function requestsWith(change: (second: number) => object): Promise<number[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-pressure-'));
  await writeFiles(folder.path, { 'pressure/cpu': '' });
  const stalled = { total: 2048, available: 15, forDevices: 0, stall: 0.3, kills: 0, freed: 0, cgroups: {} };
  const states = Array.from({ length: 30 }, (_, second) => ({ ...stalled, ...change(second) }));
  return await python(PLAY, [folder.path, JSON.stringify(states)]);
}

describe('the early kill', () => {
  const stories: [string, (second: number) => object, number[]][] = [
    ['takes ten new seconds of evidence for each kill', () => ({}), [10, 21]],
    ['happens once if it frees the memory', (second) => (second > 10 ? { available: 900 } : {}), [10]],
    ['happens once if the stall ends, although its average is high', (at) => (at > 10 ? { stall: 0 } : {}), [10]],
    ['starts counting again when the kernel has killed by itself', (second) => ({ kills: Number(second > 8) }), [19]],
    ['spares a machine with pressure that has cached files or free memory', () => ({ available: 60, stall: 1 }), []],
    ["doesn't count the memory that ARM sets aside for devices", () => ({ available: 60, forDevices: 40 }), [10, 21]],
    ['spares a large machine with a gibibyte left', () => ({ total: 65_536, available: 1024 }), []],
    ['spares a full machine without pressure', () => ({ stall: 0.02 }), []],
    ['spares a full machine with short bursts of pressure', (second) => ({ stall: second % 10 < 2 ? 1 : 0 }), []],
    ["never happens on a kernel that doesn't measure pressure", () => ({ stall: null }), []],
  ];
  for (const [name, change, expected] of stories) {
    it(name, async () => assert.deepEqual(await requestsWith(change), expected));
  }
});

/** The files of a cgroup of version 2. The seconds and the hits count since the cgroup was created. */
function cgroup(name: string, { stalled = 0, hits = 0, limit = 'max' }) {
  return {
    [`system.slice/${name}/memory.pressure`]: `some avg10=0.00 total=${Math.round(stalled * 1e6)}`,
    [`system.slice/${name}/memory.events`]: `high 0\nmax ${hits}`,
    [`system.slice/${name}/memory.max`]: limit,
  };
}

describe('the early kill on a full machine, beside a service with a limit', () => {
  const limit = '8388608';
  const thrashing = (at: number, name = 'limited') => cgroup(name, { stalled: 0.3 * at, hits: 50 * at, limit });
  const web = (stalled: number) => cgroup('web', { stalled });
  const stories: [string, (second: number) => object[], number[]][] = [
    ['spares the neighbours if only that service waits', (at) => [thrashing(at), web(0.02 * at)], []],
    ['happens if a neighbour waits too', (at) => [thrashing(at), web(0.2 * at)], [10, 21]],
    [
      'adds up the short waits of many neighbours, because one request waits in each of them in turn',
      (at) => [thrashing(at), ...['a', 'b', 'c'].map((name) => cgroup(name, { stalled: 0.05 * at }))],
      [10, 21],
    ],
    [
      'spares the neighbours while the service fills its cache again, without a new hit of its limit',
      (at) => [cgroup('limited', { stalled: 0.3 * at, hits: 900, limit }), web(0)],
      [],
    ],
    [
      'spares the neighbours if the service gets a new container again and again',
      (at) => [thrashing((at % 3) + 1, `task-${Math.floor(at / 3)}`), web(0)],
      [],
    ],
    [
      'spares the neighbours if the container has cgroups of its own',
      (at) => [thrashing(at), cgroup('limited/inner', { stalled: 0.3 * at }), web(0)],
      [],
    ],
    [
      'counts the waits of a service that has never reached its limit',
      (at) => [cgroup('limited', { stalled: 0.3 * at, limit }), web(0)],
      [10, 21],
    ],
  ];
  for (const [name, cgroupsAt, expected] of stories) {
    it(name, async () => {
      // The machine also frees memory all the time, as it does for a service that writes logs.
      const requests = await requestsWith((at) => ({ freed: 100 * at, cgroups: Object.assign({}, ...cgroupsAt(at)) }));
      assert.deepEqual(requests, expected);
    });
  }

  it('counts the waiting that no cgroup explains only while the machine itself has to free memory', async () => {
    const stateAt = (at: number) => ({ stall: 0.45, cgroups: { ...thrashing(at), ...web(0) } });
    assert.deepEqual(await requestsWith(stateAt), []);
    assert.deepEqual(await requestsWith((at) => ({ ...stateAt(at), freed: 100 * at })), [10, 21]);
  });

  it('never counts more waiting than the whole machine has', async () => {
    const together = (at: number) => ['a', 'b', 'c'].map((name) => cgroup(name, { stalled: 0.05 * at }));
    const cgroupsAt = (at: number) => Object.assign(cgroup('limited', { hits: 1, limit }), ...together(at));
    assert.deepEqual(await requestsWith((at) => ({ stall: 0.05, cgroups: cgroupsAt(at) })), []);
  });

  it('happens with version 1 of cgroups only if the machine itself has to free memory', async () => {
    const cgroupsAt = (at: number) => ({
      'memory/docker/limited/memory.limit_in_bytes': limit,
      'memory/docker/limited/memory.failcnt': `${50 * at}`,
      'memory/docker/memory.limit_in_bytes': '9223372036854771712',
    });
    assert.deepEqual(await requestsWith((at) => ({ cgroups: cgroupsAt(at) })), []);
    assert.deepEqual(await requestsWith((at) => ({ cgroups: cgroupsAt(at), freed: 100 * at })), [10, 21]);
  });
});
