"""Prints what the machines have, what the services reserve, and where their tasks are.

Usage: loads.py <socket of the engine>
"""

from everswarm.engine import read_engine
from everswarm.report import needs_engine, print_packed
from everswarm.reports.task_counts import count_equal, service_line
from everswarm.swarm import ENDED, Json

MOST_LINES = 16_384


def refusal_of(task: Json) -> str:
    """Only the scheduler writes the error of a pending task. Workers write the others."""
    error = str(task["Status"].get("Err", ""))
    return error if task["Status"]["State"] == "pending" and error.startswith("no suitable node") else ""


def node_line(node: Json) -> str:
    has = (node.get("Description") or {}).get("Resources") or {}
    return f"node {node['ID']} {has.get('NanoCPUs', 0)} {has.get('MemoryBytes', 0)}"


def describe(service: Json, tasks: list[str]) -> Json:
    spec = service["Spec"]
    reserved = (spec["TaskTemplate"].get("Resources") or {}).get("Reservations") or {}
    placement = spec["TaskTemplate"].get("Placement") or {}
    ports = (spec.get("EndpointSpec") or {}).get("Ports") or []
    return {
        "id": service["ID"],
        "name": spec["Name"],
        "replicated": "Replicated" in spec["Mode"],
        "global": "Global" in spec["Mode"],
        "constraints": placement.get("Constraints"),
        "platforms": placement.get("Platforms"),
        "most": placement.get("MaxReplicas", 0),
        "ports": [port for port in ports if port.get("PublishMode") == "host"],
        "cpus": reserved.get("NanoCPUs", 0),
        "memory": reserved.get("MemoryBytes", 0),
        "tasks": tasks,
    }


def urgency(service: Json) -> int:
    """A list that is too long is cut at its end. So the services come first that decide on new machines."""
    return 0 if service["global"] else 1 if any(one.split()[1] == "-" for one in service["tasks"]) else 2


@needs_engine()
def main() -> None:
    nodes = read_engine("/nodes", seconds=4)
    # The tasks of a job are desired to be complete.
    listed = read_engine("/tasks", seconds=4, filters={"desired-state": ["running", "complete"]})
    tasks = count_equal([(task, refusal_of(task)) for task in listed if task["Status"]["State"] not in ENDED])
    services = [describe(one, tasks.get(one["ID"], [])) for one in read_engine("/services", seconds=4)]
    needy = sorted((one for one in services if one["tasks"] or one["global"]), key=urgency)
    print_packed("loads", [*map(node_line, nodes), *map(service_line, needy)], MOST_LINES)
