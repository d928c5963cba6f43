"""Prints the services with a schedule, and their runs. templates/README.md describes the output.

Usage: report.py <socket of the engine> <label that opts out of messages> <its value>
"""

import sys

from everswarm.jobs.swarm_runs import TIMEOUT, list_runs, read, replicas_of
from everswarm.report import print_list
from everswarm.swarm import SCHEDULE, STOPPED, Json, seconds

MOST_LINES = 1000
# One more than the controller accepts.
LONGEST_LABEL = 201


def describe_template(service: Json) -> Json:
    spec = service["Spec"]
    labels = spec["Labels"]
    key, off = sys.argv[2:]
    own = [name for name in (SCHEDULE, "everswarm.timezone", TIMEOUT) if name in labels]
    return {
        "template": spec["Name"],
        "labels": {name: labels[name][:LONGEST_LABEL] for name in own},
        "created": seconds(service["CreatedAt"]),
        "changed": seconds(service["UpdatedAt"]),
        "idle": replicas_of(service) == 0 and "ContainerSpec" in spec["TaskTemplate"],
        "notify": labels.get(key) != off,
        **({"stopped": True} if STOPPED in labels else {}),
    }


def main() -> None:
    templates = map(describe_template, read("services", label=[SCHEDULE]))
    entries = [*list_runs(), *sorted(templates, key=lambda one: (one["created"], one["template"]))]
    print_list("jobs", entries, MOST_LINES)
