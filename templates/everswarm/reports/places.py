"""Prints where the tasks of each service run and fail. templates/README.md describes the lines.

Usage: places.py <socket of the engine> <node on trial>:<age of its machine in seconds>
The last argument is empty while no node is on trial.
"""

import json
import sys
import time
import zlib

from everswarm.engine import read_engine
from everswarm.report import needs_engine, print_packed
from everswarm.restarts import has_given_up, runs_only_once
from everswarm.swarm import Json, seconds
from everswarm.task_times import ended_at

MOST_LINES = 4096
# Seconds. Swarm creates the first tasks for a new machine earlier than its launch, when the old machine is drained.
DRAIN_TO_LAUNCH = 1800


def version_of(service: Json) -> str:
    """The controller restarts and scales services itself, so neither makes another version."""
    template = {**service["Spec"]["TaskTemplate"], "ForceUpdate": 0}
    text = json.dumps([service["ID"], template], sort_keys=True)
    return f"{zlib.crc32(text.encode()):08x}"


def can_judge_ami(service: Json, tasks: list[Json], node: str, since: float) -> bool:
    """False for work that Swarm doesn't restart, unless it has used up its attempts on the machine with the new AMI."""
    def has_ended_on_new_machine(task: Json) -> bool:
        if task.get("NodeID") != node or task["Status"].get("State") not in ("failed", "rejected", "complete"):
            return False
        return seconds(task["CreatedAt"]) >= since - DRAIN_TO_LAUNCH and ended_at(task, tasks) >= since

    if runs_only_once(service):
        return False
    return not node or not has_given_up(service, tasks) or any(map(has_ended_on_new_machine, tasks))


def line_of(service: Json, tasks: list[Json], node: str, since: float) -> str:
    """A node outlives its machine, so only failures after `since` count."""
    running: list[str] = []
    failed: list[str] = []
    waiting: list[str] = []
    for task in filter(lambda one: one.get("NodeID"), tasks):
        state = task["Status"].get("State")
        if state in ("failed", "rejected"):
            if seconds(task["CreatedAt"]) >= since:
                failed.append(task["NodeID"])
        elif task["DesiredState"] in ("ready", "running"):
            (running if state == "running" else waiting).append(task["NodeID"])
    troubled = sorted({*failed, *waiting}, key=lambda one: (one != node, one))
    words = [service["Spec"]["Name"], version_of(service), running.count(node), failed.count(node), *troubled[:2]]
    return " ".join(map(str, words))


def main() -> None:
    node, _, age = sys.argv[2].partition(":")
    since = time.time() - int(age or 0)
    with needs_engine():
        services = read_engine("/services", 6)
        tasks = read_engine("/tasks", 6) if node else []
    by_service: dict[str, list[Json]] = {}
    for task in tasks:
        by_service.setdefault(task.get("ServiceID", ""), []).append(task)
    listed = [(one, by_service.get(one["ID"], []), node, since) for one in services]
    print_packed("places", sorted(line_of(*one) for one in listed if can_judge_ami(*one)), MOST_LINES)
