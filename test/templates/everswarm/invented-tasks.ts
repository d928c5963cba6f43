/** Runs the manager's real report and the controller's real judge on invented tasks. All times are in seconds. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { SECOND } from '../../../lib/base/time.ts';
import { judgeServices } from '../../../lib/cluster/services/judge.ts';
import type { WatchedService } from '../../../lib/cluster/services/records.ts';
import { parseServiceReport } from '../../../lib/controller/observe/services.ts';
import { variants } from '../../support/variants.ts';

/** The life of one container. */
export interface Life {
  readonly seconds: number;
  /** @default it never passes its health check */
  readonly healthyAfter?: number;
  /** @default 0 */
  readonly exitCode?: number;
  /** Whether an update stops the container. @default it ends by itself, or for its health check */
  readonly isReplaced?: true;
}

export interface Replica {
  /** The lives that have ended when the story begins. */
  readonly past: readonly Life[];
  readonly future: readonly Life[];
}

/** A service without a port, whose containers the reporting manager can't inspect. */
export interface InventedService {
  readonly replicas: readonly Replica[];
  /** The health check, as Docker's API has it. @default only a command */
  readonly check?: object;
  /** The restart delay. @default 5 */
  readonly delay?: number;
  /** The restart condition. @default 'any' */
  readonly condition?: 'on-failure';
  /** How often each of three machines registers with a leader, which renews its tasks' `UpdatedAt`. @default never */
  readonly registersEvery?: number;
  /** @default never */
  readonly scaledToZeroAt?: number;
  /** @default never */
  readonly removedAt?: number;
  /** Whether the past tasks had another spec. @default false */
  readonly isNewRelease?: true;
  /** Whether the manager can inspect the containers after all, and finds no failed checks. @default false */
  readonly isKnownHealthy?: true;
}

export const STORY_SECONDS = 3600;

const PRINT_REPORTS = `
import json, sys, time
from everswarm.report import print_packed
from everswarm.reports.service_state import Service

given = json.load(sys.stdin)
delay, every = given.get("delay", 5), given.get("registersEvery")
spec = {"ContainerSpec": {"Healthcheck": given.get("check", {"Test": ["CMD", "check"]})},
        "RestartPolicy": {"Condition": given.get("condition", "any"), "Delay": delay * 10**9}}
nodes = {f"n{node}": {"Status": {"State": "ready"}} for node in range(3)}
stamp = lambda second: time.strftime("%Y-%m-%dT%H:%M:%S.0Z", time.gmtime(10**9 + second))

def task(slot, now, number, created, life):
    code = life.get("exitCode", 0)
    end = "shutdown" if life.get("isReplaced") else "failed" if code else "complete"
    steps = [(0, "ready", "ready"), (delay, "starting", "running"),
             (delay + life.get("healthyAfter", 10**9), "running", "running"),
             (delay + life["seconds"], end, "shutdown")]
    after, state, desired = [step for step in steps if created + step[0] <= now][-1]
    registered = now - (now + number % 3 * every // 3) % every if every else created
    return {"ID": f"{slot}.{number}", "Slot": slot, "NodeID": f"n{number % 3}", "Version": {"Index": number},
            "Spec": {**spec, "ForceUpdate": 1} if created < 0 and given.get("isNewRelease") else spec,
            "Status": {"State": state, "Timestamp": stamp(created + after), "ContainerStatus": {"ExitCode": code}},
            "DesiredState": desired, "CreatedAt": stamp(created), "UpdatedAt": stamp(max(created + after, registered))}

def history(replica, now):
    created = -sum(delay + life["seconds"] for life in replica["past"])
    for number, life in enumerate(replica["past"] + replica["future"]):
        if created <= now:
            yield number, created, life
        created += delay + life["seconds"]

for now in given["times"]:
    replicas = given["replicas"] if now < given.get("scaledToZeroAt", 10**9) else []
    mode = {"Replicated": {"Replicas": len(replicas)}}
    listed = {"UpdatedAt": stamp(-10**7), "Spec": {"Name": "shop_inner", "Mode": mode, "TaskTemplate": spec}}
    # Swarm keeps five tasks of each replica.
    tasks = [task(slot, now, *one) for slot, replica in enumerate(replicas, 1) for one in [*history(replica, now)][-5:]]
    unhealthy = {one["ID"]: False for one in tasks if given.get("isKnownHealthy")}
    _, line = Service(listed, nodes, 10**9 + now, set(), unhealthy).line(tasks, ["", ""], [])
    print_packed("services", [line] if now < given.get("removedAt", 10**9) else [], 10)
`;

/** Returns the messages of several controllers, which check the service at different seconds of each minute. */
export function listMessages(service: InventedService) {
  const schedules = [3, ...variants(23, 48)].map((first) =>
    Array.from({ length: STORY_SECONDS / 60 }, (_, minute) => first + minute * 60),
  );
  const cwd = join(import.meta.dirname, '../../../templates');
  const input = JSON.stringify({ ...service, times: schedules.flat() });
  const lines = execFileSync('python3', ['-Bc', PRINT_REPORTS], { cwd, input, encoding: 'utf8' }).split('\n');
  return schedules.map((times, index) => judgeReports(times, lines.slice(index * times.length)));
}

function judgeReports(times: readonly number[], lines: readonly string[]) {
  let watched: readonly WatchedService[] = [];
  return times.flatMap((at, minute) => {
    const report = `everswarm-services 1\ninstance i-1\n${lines[minute]}\nend\n`;
    const list = parseServiceReport(report, 'i-1') ?? assert.fail(report);
    const check = { list, hasDeadAddress: () => false, isRollingOut: false, now: at * SECOND };
    const { services, down, back } = judgeServices(watched, check);
    watched = services;
    return [
      ...down.map(({ why }) => ({ at, text: `down: ${why}` })),
      ...back.map(({ why }) => ({ at, text: `back: ${why}` })),
    ];
  });
}
