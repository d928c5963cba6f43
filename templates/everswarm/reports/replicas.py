"""Prints the services whose replicas follow their CPU, with their tasks. templates/README.md describes the output.

Usage: replicas.py <socket of the engine>
"""

import collections
import time
from typing import Any

from everswarm.engine import read_engine, seconds_until
from everswarm.network_use import network_use, networks_of
from everswarm.report import needs_engine, print_list
from everswarm.swarm import ROLLED_BACK, RUN, SCALING, SCHEDULE, seconds
from everswarm.task_times import in_state_since

OBSTACLES = (SCHEDULE, RUN, "everswarm.disk.")
MOST_SERVICES = 100
# Seconds. Equal ages take less room.
OLDEST = 180


def age_of(moment: int) -> int:
    return max(0, int(time.time()) - moment)


def cpus_of(spec: Any, kind: str) -> int:
    given = (spec["TaskTemplate"].get("Resources") or {}).get(kind) or {}
    return max(0, int(given.get("NanoCPUs", 0))) // 1_000_000


def was_updated(service: Any) -> bool:
    """False if its last change has created it, or only scaled it. Swarm sets the status a moment after the spec."""
    def rest(spec: Any) -> Any:
        labels = {key: value for key, value in (spec.get("Labels") or {}).items() if key != ROLLED_BACK}
        return {**spec, "Mode": None, "Labels": labels}

    previous = service.get("PreviousSpec") or service["Spec"]
    return bool(service.get("UpdateStatus") or rest(previous) != rest(service["Spec"]))


def describe_task(task: Any) -> list[Any]:
    status = task["Status"]
    is_unplaced = not task.get("NodeID") and "no suitable node" in status.get("Err", "")
    state = "running" if status["State"] == "running" else "unplaced" if is_unplaced else "starting"
    return [task["Slot"], task.get("NodeID") or None, state, min(OLDEST, age_of(in_state_since(task)))]


def describe(service: Any, tasks: list[Any], networks: list[Any]) -> dict[str, Any]:
    spec = service["Spec"]
    mode = "replicated" if "Replicated" in spec["Mode"] else "global" if "Global" in spec["Mode"] else "job"
    newest = {task.get("Slot"): task for task in sorted(tasks, key=lambda one: int(one["Version"]["Index"]))}
    labels = spec["Labels"].items()
    return {
        "id": service["ID"],
        "name": spec["Name"],
        "version": service["Version"]["Index"],
        "mode": mode,
        "replicas": spec["Mode"].get("Replicated", {}).get("Replicas", 0),
        "labels": {key[:160]: value[:64] for key, value in labels if key.startswith(SCALING + OBSTACLES)},
        "reserved": cpus_of(spec, "Reservations"),
        "limit": cpus_of(spec, "Limits"),
        "update": (service.get("UpdateStatus") or {}).get("State") or "none",
        "deployed": age_of(seconds(service["UpdatedAt"])) if was_updated(service) else None,
        "tasks": sorted(map(describe_task, newest.values())) if mode == "replicated" else [],
        "networks": networks_of(spec, networks),
    }


@needs_engine()
def main() -> None:
    deadline = time.monotonic() + 8

    def read(path: str, **query: Any) -> Any:
        return read_engine(path, seconds_until(deadline), **query)

    listed = read("/services")
    services = [one for one in listed if any(label in (one["Spec"].get("Labels") or {}) for label in SCALING)]
    services.sort(key=lambda one: (one["CreatedAt"], one["ID"]))
    # The engine refuses a filter with a service that was just removed, so this reads the tasks of all.
    tasks = collections.defaultdict(list)
    for task in read("/tasks", filters={"desired-state": ["running"]}):
        tasks[task.get("ServiceID")].append(task)
    networks = network_use(read, listed)
    print_list("replicas", [describe(one, tasks[one["ID"]], networks) for one in services], MOST_SERVICES)
