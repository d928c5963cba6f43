"""Prints what each service reserves, and where its tasks run. templates/README.md describes the output.

Usage: reservations.py <socket of the engine>
"""

import collections
import time
from typing import Any

from everswarm.engine import Request, seconds_until, with_query
from everswarm.report import needs_engine, print_list
from everswarm.swarm import NAMESPACE

MOST_SERVICES = 2_000


def address_of(node: Any) -> str:
    """A worker can choose its hostname, but not its address. A manager may see itself at 0.0.0.0."""
    in_raft: str = (node.get("ManagerStatus") or {}).get("Addr", "")
    return in_raft.rpartition(":")[0] or node["Status"].get("Addr", "")


def resources_of(spec: Any, kind: str) -> list[int]:
    given = (spec["TaskTemplate"].get("Resources") or {}).get(kind) or {}
    return [max(0, given.get("NanoCPUs", 0)) // 1_000_000, max(0, given.get("MemoryBytes", 0))]


def describe(spec: Any, addresses: list[str]) -> dict[str, Any]:
    return {
        "name": spec["Name"],
        "stack": (spec.get("Labels") or {}).get(NAMESPACE, "")[:63],
        "reserved": resources_of(spec, "Reservations"),
        "limit": resources_of(spec, "Limits"),
        "running": collections.Counter(sorted(addresses)),
    }


@needs_engine()
def main() -> None:
    # The tasks of a job are desired to be complete.
    wanted_tasks = with_query("/tasks", filters={"desired-state": ["running", "complete"]})
    deadline = time.monotonic() + 8
    asked = [Request("GET", path) for path in ("/services", "/nodes", wanted_tasks)]
    services, nodes, tasks = (request.answer(seconds_until(deadline)).value() for request in asked)
    # The tasks of a dead machine can stay `running` forever.
    addresses = {node["ID"]: address_of(node) for node in nodes if node["Status"]["State"] != "down"}
    places = collections.defaultdict(list)
    for task in tasks:
        if task["Status"]["State"] == "running" and task.get("NodeID") in addresses:
            places[task.get("ServiceID")].append(addresses[task["NodeID"]])
    listed = [describe(service["Spec"], places[service["ID"]]) for service in services]
    print_list("services", sorted(listed, key=lambda one: (not one["running"], one["name"])), MOST_SERVICES)
