"""Prints the lines of the probe's list `services`. templates/README.md describes them.

Usage: labelled.py <socket of the engine> <file with its list of services> <label for drains> <label for rebalancing>
"""

import json
import sys

from everswarm.engine import read_engine
from everswarm.report import needs_engine
from everswarm.reports.task_counts import count_equal, service_line
from everswarm.swarm import RUN, Json, labels_of, seconds

SERVICES_FILE, DRAIN, REBALANCE = sys.argv[2:]
# The engine looks up each service of a filter by itself. For more services, the list of all tasks is faster.
MOST_FILTERED = 30


def changed(service: Json) -> int:
    return seconds(service["UpdatedAt"])


def update_of(service: Json) -> str:
    return str((service.get("UpdateStatus") or {}).get("State", ""))


def describe(service: Json, tasks: list[str]) -> Json:
    spec = service["Spec"]
    config = spec.get("UpdateConfig") or {}
    # The fields that rarely differ stand together, so that they compress well.
    return {
        "id": service["ID"],
        "name": spec["Name"],
        "changed": changed(service),
        "drain": labels_of(service).get(DRAIN, "")[:64],
        "rebalance": labels_of(service).get(REBALANCE, "")[:64],
        "order": config.get("Order", ""),
        "onFailure": config.get("FailureAction", ""),
        "update": update_of(service),
        "constraints": (spec["TaskTemplate"].get("Placement") or {}).get("Constraints"),
        "replicas": spec["Mode"]["Replicated"].get("Replicas", 1),
        "tasks": tasks,
    }


@needs_engine()
def main() -> None:
    with open(SERVICES_FILE, encoding="utf-8") as file:
        services = json.load(file)
    own = [one for one in services if "Replicated" in one["Spec"]["Mode"] and {DRAIN, REBALANCE} & set(labels_of(one))]
    if not own:
        return
    only = {"service": [one["ID"] for one in own]} if len(own) <= MOST_FILTERED else {}
    listed = read_engine("/tasks", seconds=2, filters={**only, "desired-state": ["running"]})
    tasks = count_equal([(task, task["Status"]["State"]) for task in listed])
    # The runs of jobs come and go. If they counted as changes, the Swarm might never be quiet.
    lasting = [one for one in services if RUN not in labels_of(one)]
    updating = sum(update_of(one) in ("updating", "rollback_started") for one in lasting)
    print("all", max(map(changed, lasting), default=0), updating)
    for one in own:
        print(service_line(describe(one, tasks.get(one["ID"], []))))
