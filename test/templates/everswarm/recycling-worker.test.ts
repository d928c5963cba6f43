/** The manager's real report and the controller's real judge, for tasks that keep ending on another machine. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { MINUTE } from '../../../lib/base/time.ts';
import { judgeServices } from '../../../lib/cluster/services/judge.ts';
import type { WatchedService } from '../../../lib/cluster/services/records.ts';
import { parseServiceReport } from '../../../lib/controller/observe/services.ts';

/** All times are in seconds. */
interface Rounds {
  /** How long each container runs. */
  readonly limit: number;
  /** For each replica, how long its containers take to become healthy. */
  readonly starts: readonly number[];
  readonly delay: number;
  /** The health check's interval. @default the file declares none */
  readonly interval?: number | undefined;
  /** The minute from which all containers are healthy after a second. @default never */
  readonly fixedAt?: number;
  /** How each task ends. @default 'complete' */
  readonly end?: 'failed';
  /** How often each of three machines registers with a leader, which renews its tasks' `UpdatedAt`. @default never */
  readonly registersEvery?: number;
}

const NEVER = 1e6;

/** Prints the report for each minute of two hours. The replicas are at different points of their rounds. */
const PRINT_REPORTS = `
import json, sys, time
from everswarm.report import print_packed
from everswarm.reports.services import Service

given = json.loads(sys.argv[1])
delay, starts = given["delay"], given["starts"]
cycle = delay + given["limit"] + 1
check = {"Test": ["CMD", "check"], "Interval": given.get("interval", 0) * 10**9}
spec = {"ContainerSpec": {"Healthcheck": check}, "RestartPolicy": {"Condition": "any", "Delay": delay * 10**9}}
nodes = {f"n{node}": {"Status": {"State": "ready"}} for node in range(3)}
stamp = lambda second: time.strftime("%Y-%m-%dT%H:%M:%S.0Z", time.gmtime(second))
mode = {"Replicated": {"Replicas": len(starts)}}
listed = {"UpdatedAt": stamp(0), "Spec": {"Name": "shop_worker", "Mode": mode, "TaskTemplate": spec}}

def task(slot, back, now, start):
    created = now - (now + slot * cycle // len(starts)) % cycle - back * cycle
    steps = [(0, "ready", "ready"), (delay, "starting", "running"), (delay + start, "running", "running"),
             (cycle, given.get("end", "complete"), "shutdown")]
    after, state, desired = [step for step in steps if created + step[0] <= now][-1]
    node, every = created // cycle % 3, given.get("registersEvery")
    registered = now - (now + node * every // 3) % every if every else 0
    return {"Slot": slot + 1, "NodeID": f"n{node}", "Spec": spec, "Version": {"Index": created},
            "DesiredState": desired, "Status": {"State": state, "Timestamp": stamp(created + after)},
            "CreatedAt": stamp(created), "UpdatedAt": stamp(max(created + after, registered))}

for minute in range(120):
    now = 86400 + minute * 60
    current = [1] * len(starts) if minute >= given.get("fixedAt", 120) else starts
    tasks = [task(slot, back, now, start) for slot, start in enumerate(current) for back in range(4)]
    print_packed("services", [Service(listed, nodes, now, set(), {}).line(tasks, ["", ""], [])[1]], 10)
`;

function listEvents(rounds: Rounds) {
  const cwd = join(import.meta.dirname, '../../../templates');
  const reports = execFileSync('python3', ['-Bc', PRINT_REPORTS, JSON.stringify(rounds)], { cwd, encoding: 'utf8' });
  let watched: readonly WatchedService[] = [];
  const lines = reports.trim().split('\n');
  assert.equal(lines.length, 120);
  return lines.flatMap((line, minute) => {
    const list = parseServiceReport(`everswarm-services 1\ninstance i-1\n${line}\nend\n`, 'i-1') ?? assert.fail(line);
    const check = { list, hasDeadAddress: () => false, isRollingOut: false, now: minute * MINUTE };
    const { services, down, back } = judgeServices(watched, check);
    watched = services;
    return [
      ...down.map(({ why }) => ({ kind: 'down', minute, why })),
      ...back.map(({ why }) => ({ kind: 'back', minute, why })),
    ];
  });
}

describe('a healthy worker with a time limit causes no event', () => {
  const workers: readonly Rounds[] = [
    { limit: 60, starts: [10], delay: 5 },
    { limit: 60, starts: [50], delay: 5 },
    // Each check of the controller finds this worker at the same point of its round.
    { limit: 54, starts: [10], delay: 5 },
    { limit: 55, starts: [20], delay: 5, interval: 20 },
    { limit: 90, starts: [60], delay: 0 },
    { limit: 120, starts: [70], delay: 60, interval: 10 },
    { limit: 3600, starts: [200], delay: 5 },
    { limit: 60, starts: [20, 20, 20, 20, 20], delay: 5, interval: 20 },
    // This worker's time is over before Docker checks it for the first time.
    { limit: 45, starts: [NEVER], delay: 5, interval: 60 },
  ];
  for (const rounds of workers) it(JSON.stringify(rounds), () => assert.deepEqual(listEvents(rounds), []));
});

describe('a server that never passes its health check is reported once, and is back when it passes', () => {
  const servers: readonly Rounds[] = [
    { limit: 90, starts: [NEVER], delay: 5 },
    { limit: 60, starts: [NEVER], delay: 5 },
    { limit: 31, starts: [NEVER], delay: 5, interval: 10 },
    { limit: 180, starts: [NEVER], delay: 5 },
    { limit: 90, starts: [NEVER], delay: 40 },
    { limit: 90, starts: [NEVER, NEVER, NEVER], delay: 5 },
  ];
  for (const rounds of servers) {
    it(JSON.stringify(rounds), () => {
      const events = listEvents({ ...rounds, fixedAt: 60 });
      const [down, back] = events;
      assert.ok(down?.kind === 'down' && down.minute <= 12, JSON.stringify(events));
      assert.match(down.why, /probably because the health check fails/);
      assert.ok(back?.kind === 'back' && back.minute >= 60 && events.length === 2, JSON.stringify(events));
    });
  }

  it('also if another replica is healthy', () => {
    const kinds = listEvents({ limit: 90, starts: [NEVER, 5], delay: 5 }).map(({ kind }) => kind);
    assert.deepEqual(kinds, ['down']);
  });
});

describe('machines that register with a leader neither cause nor delay an event', () => {
  const stories: readonly (readonly [string, Rounds, readonly string[]])[] = [
    ['a server that crashes every few hours', { limit: 20_000, starts: [1], delay: 5, end: 'failed' }, []],
    ['a worker with a time limit', { limit: 60, starts: [50], delay: 5 }, []],
    ['a crash loop', { limit: 20, starts: [1], delay: 5, end: 'failed' }, ['down']],
    ['a server that exits with 0 at once', { limit: 10, starts: [1], delay: 5 }, ['down']],
    ['a server that is never healthy', { limit: 180, starts: [NEVER], delay: 5 }, ['down']],
  ];
  for (const [name, rounds, kinds] of stories) {
    it(name, () => {
      const events = listEvents({ ...rounds, registersEvery: 200 });
      assert.deepEqual([events.map(({ kind }) => kind), events], [kinds, listEvents(rounds)]);
    });
  }
});
