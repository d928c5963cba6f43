import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { python, writeFiles } from './python.ts';

const PLAY = `
import pathlib
from everswarm.resources.early_kill import EarlyKill
from everswarm.resources.running_tasks import Kernel
proc = pathlib.Path(sys.argv[1])
early_kill, trigger, stalled, requests = EarlyKill(Kernel(str(proc))), proc / "sysrq-trigger", 0, []
for second, state in enumerate(json.loads(sys.argv[2])):
    rows = {"MemTotal": "total", "MemAvailable": "available", "CmaFree": "forDevices"}
    (proc / "meminfo").write_text("".join(f"{row}: {state[key] << 10} kB\\n" for row, key in rows.items()))
    (proc / "vmstat").write_text(f"oom_kill {state['kills']}")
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
  const stalled = { total: 2048, available: 15, forDevices: 0, stall: 0.3, kills: 0 };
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
