"""Prints the CPU and memory that this machine and its tasks use. templates/README.md describes the output.

Usage: usage.py <socket of the engine> <state of the engine's unit> <file for the last reading> <reader>
"""

import contextlib
import json
import os
import sys
import time
from typing import Any, Optional

from everswarm.engine import Request, read_engine, seconds_until
from everswarm.report import print_list

ENGINE_STATE = sys.argv[2]
# The controller has its own last reading, so that its figures cover all the time since it last asked.
FOR_CONTROLLER = sys.argv[4] == "controller"
LAST_READING = sys.argv[3] + ("-controller" if FOR_CONTROLLER else "")
# The seconds between two readings.
SHORTEST, LONGEST = 2, 150 if FOR_CONTROLLER else 30
# Each task needs a connection, and a process may open 1,024 files.
MOST_TASKS = 500
LABEL = "com.docker.swarm."


def numbers_in(path: str) -> dict[str, list[int]]:
    with open(path, encoding="ascii") as file:
        rows = [line.replace(":", " ").split() for line in file]
    return {row[0]: [int(word) for word in row[1:] if word.isdigit()] for row in rows if row}


def read_tasks() -> dict[str, Any]:
    """By container. It lacks those about which the engine says nothing in time."""
    tasks: dict[str, Any] = {}
    # A connection to the socket of a stopped engine would start it.
    if ENGINE_STATE != "active":
        return tasks
    deadline = time.monotonic() + 4
    asked = []
    with contextlib.suppress(OSError):
        listed = read_engine("/containers/json", seconds_until(deadline))
        containers = [one for one in listed if LABEL + "service.name" in (one["Labels"] or {})]
        # Older engines answer with their next round, once a second. So all requests must wait for the same round.
        for one in containers[:MOST_TASKS]:
            asked.append((one, Request("GET", f"/containers/{one['Id']}/stats?stream=false&one-shot=true")))
    for container, request in asked:
        # A container that has just ended has no counters.
        with contextlib.suppress(OSError, KeyError):
            stats = request.answer(seconds_until(deadline)).value() or {}
            tasks[container["Id"]] = counters_of(container["Labels"], stats)
    return tasks


def counters_of(labels: dict[str, str], stats: Any) -> dict[str, Any]:
    service = labels[LABEL + "service.name"]
    # A task is named <service>.<slot>.<id>. That of a global service has its node's id in place of a slot.
    slot = labels[LABEL + "task.name"][len(service) + 1:].split(".")[0]
    cpu, memory = stats["cpu_stats"], stats["memory_stats"]
    # Like `docker stats`, leave out cached files that were not used lately. Only cgroup v1 has the first name.
    details = memory.get("stats") or {}
    cache = details.get("total_inactive_file", details.get("inactive_file", 0))
    return {
        "service": service,
        "slot": int(slot) if slot.isdigit() and len(slot) < 10 else None,
        "busy": cpu["cpu_usage"]["total_usage"],
        "all": cpu["system_cpu_usage"],
        "memory": memory["usage"] - (cache if cache < memory["usage"] else 0),
    }


def read_counters() -> dict[str, Any]:
    tasks = read_tasks()
    times = numbers_in("/proc/stat")
    user, nice, system, idle, waiting, interrupts, soft_interrupts, stolen = times["cpu"][:8]
    busy = user + nice + system + interrupts + soft_interrupts
    cores = sum(name[3:].isdigit() for name in times if name.startswith("cpu"))
    return {"at": time.monotonic(), "cores": cores, "busy": busy, "all": busy + idle + waiting + stolen, "tasks": tasks}


def kept_reading(now: dict[str, Any]) -> Optional[dict[str, Any]]:
    """The reading of the last command, if it is recent."""
    try:
        with open(LAST_READING, encoding="ascii") as file:
            kept: dict[str, Any] = json.load(file)
    except (OSError, ValueError):
        return None
    return kept if SHORTEST <= now["at"] - kept["at"] <= LONGEST else None


def keep(reading: dict[str, Any]) -> None:
    # Without the file, the next command reads twice.
    with contextlib.suppress(OSError):
        with open(f"{LAST_READING}.{os.getpid()}", "w", encoding="ascii") as file:
            json.dump(reading, file)
        os.replace(file.name, LAST_READING)


def mean_cpus(before: dict[str, Any], after: dict[str, Any], cores: int) -> int:
    """Thousandths of a processor. `all` counts the time of all processors together."""
    share: float = (after["busy"] - before["busy"]) / max(1, after["all"] - before["all"])
    return round(1000 * cores * min(1, max(0, share)))


def main() -> None:
    after = read_counters()
    before = kept_reading(after)
    if before is None or not after["tasks"].keys() <= before["tasks"].keys():
        # For the controller, only the new tasks get the short mean.
        earlier = before if before is not None and FOR_CONTROLLER else after
        before = {**earlier, "tasks": {**after["tasks"], **earlier["tasks"]}}
        time.sleep(SHORTEST)
        after = read_counters()
    keep(after)
    cores, memory = after["cores"], numbers_in("/proc/meminfo")
    machine = {
        "seconds": round(after["at"] - before["at"]),
        "cores": cores,
        "cpus": mean_cpus(before, after, cores),
        "totalMemory": memory["MemTotal"][0] * 1024,
        "memory": (memory["MemTotal"][0] - memory["MemAvailable"][0]) * 1024,
    }
    tasks = [
        [task["service"], task["slot"], mean_cpus(before["tasks"][container], task, cores), task["memory"]]
        for container, task in after["tasks"].items()
        if container in before["tasks"]
    ]
    print_list("usage", [machine, *tasks], 1 + MOST_TASKS)
