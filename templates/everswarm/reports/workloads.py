"""Prints where each service runs, and what its tasks need to start elsewhere. templates/README.md describes the lines.

Usage: workloads.py <socket of the engine> <file for the answers of registries> <label for disposable data> <its value>
"""

import re
import sys

from everswarm.engine import read_engine
from everswarm.report import needs_engine, print_list
from everswarm.reports.missing_images import find_missing_images
from everswarm.reports.movement import describe_movement, ends_by_itself, is_running, is_starting, needs_all_tasks
from everswarm.swarm import ADDRESS, ENDED, PRIVATE_ADDRESS, Json, labels_of

MOST_LINES = 4096
REGISTRY_SECONDS = 4
MIB = 2**20
# lib/services/compose/mounts/labels.ts describes these labels.
MOUNT_LABEL_PREFIX = "everswarm.mount."


def image_of(service: Json) -> str:
    return str((service["Spec"]["TaskTemplate"].get("ContainerSpec") or {}).get("Image", ""))


def in_units(resources: Json) -> Json:
    """Thousandths of a processor, and MiB."""
    return {"cpus": resources.get("NanoCPUs", 0) / 10**6, "memoryMiB": resources.get("MemoryBytes", 0) / MIB}


def reserved_by(template: Json) -> Json:
    return in_units((template.get("Resources") or {}).get("Reservations") or {})


def describe_disposable_paths(labels: dict[str, str]) -> Json:
    """Names the paths in a service's containers whose data a person has given up."""
    key, value = sys.argv[3:5]
    skipped = [name for name, mark in labels.items() if name.startswith(MOUNT_LABEL_PREFIX) and mark == "skip"]
    paths = ["/"] if labels.get(key) == value else [name[len(MOUNT_LABEL_PREFIX):] for name in skipped]
    return {"disposablePaths": paths} if paths else {}


def describe_service(service: Json, tasks: list[Json], missing: dict[str, bool]) -> Json:
    spec, labels = service["Spec"], labels_of(service)
    placement = spec["TaskTemplate"].get("Placement") or {}
    published = [one for one in (spec.get("EndpointSpec") or {}).get("Ports") or [] if one.get("PublishedPort")]
    ports = [one for one in published if one.get("PublishMode") == "host"]
    return {
        "name": spec["Name"],
        "mode": "global" if "Global" in spec["Mode"] else "job" if ends_by_itself(service) else "replicated",
        "image": image_of(service),
        "isImageMissing": image_of(service) in missing,
        "isImageRefused": missing.get(image_of(service), False),
        "hosts": re.findall(r"[^\s,]+", labels.get(ADDRESS) or labels.get(PRIVATE_ADDRESS) or "")[:5],
        "constraints": placement.get("Constraints") or [],
        "reserved": reserved_by(spec["TaskTemplate"]),
        "maxPerNode": placement.get("MaxReplicas", 0),
        "hostPorts": [f"{one.get('Protocol', 'tcp')}/{one['PublishedPort']}" for one in ports],
        "runsOn": sorted(task["NodeID"] for task in tasks if is_running(task)),
        "movement": describe_movement(service, tasks),
        **describe_disposable_paths(labels),
    }


def attribute_of(node: Json, key: str) -> str:
    """The value with which Swarm compares a constraint. Only the name of a label is sensitive to case."""
    description = node.get("Description") or {}
    for prefix, owner in (("node.labels.", node["Spec"]), ("engine.labels.", description.get("Engine") or {})):
        if key.lower().startswith(prefix):
            return str((owner.get("Labels") or {}).get(key[len(prefix):], ""))
    platform = description.get("Platform") or {}
    values = {
        "node.id": node["ID"],
        "node.hostname": description.get("Hostname"),
        "node.ip": node["Status"].get("Addr"),
        "node.role": node["Spec"].get("Role"),
        "node.platform.os": platform.get("OS"),
        "node.platform.arch": platform.get("Architecture"),
    }
    return str(values.get(key.lower()) or "")


def describe_node(node: Json, tasks: list[Json], keys: set[str]) -> Json:
    total = in_units((node.get("Description") or {}).get("Resources") or {})
    reserved = [reserved_by(task["Spec"]) for task in tasks]
    return {
        "id": node["ID"],
        # A worker chooses some of these values, so their length is limited.
        "attributes": {key: attribute_of(node, key)[:255] for key in sorted(keys)},
        "free": {name: max(0, amount - sum(one[name] for one in reserved)) for name, amount in total.items()},
    }


def read_tasks(detailed: list[str]) -> list[Json]:
    """Lists the tasks that should run now or soon, and all tasks of a few services. The history would take too long."""
    tasks = read_engine("/tasks", seconds=4, filters={"desired-state": ["running", "ready"]})
    if not detailed:
        return list(tasks)
    others = [task for task in tasks if task["ServiceID"] not in detailed]
    return [*others, *read_engine("/tasks", seconds=4, filters={"service": detailed})]


@needs_engine()
def main() -> None:
    services = read_engine("/services", seconds=4)
    nodes = {node["ID"]: node for node in read_engine("/nodes", seconds=4)}
    by_service: dict[str, list[Json]] = {}
    placed: dict[str, list[Json]] = {}
    starting: set[str] = set()
    detailed = [one["ID"] for one in services if needs_all_tasks(one)]
    for task in read_tasks(detailed):
        node = nodes.get(task.get("NodeID", ""))
        if task.get("NodeID") and (node is None or node["Status"].get("State") == "down"):
            continue
        if is_starting(task):
            starting.add(task["ServiceID"])
        # A task that waits for its restart does no work yet, so a drain has nothing to move or to wait for.
        if task.get("DesiredState") == "ready" and task["ServiceID"] not in detailed:
            continue
        by_service.setdefault(task["ServiceID"], []).append(task)
        if node is not None and task["Status"]["State"] not in ENDED and task.get("DesiredState") != "shutdown":
            placed.setdefault(node["ID"], []).append(task)

    missing = find_missing_images(set(filter(None, map(image_of, services))), sys.argv[2], REGISTRY_SECONDS)
    described: list[Json] = [
        {**describe_service(one, by_service.get(one["ID"], []), missing), "isStarting": one["ID"] in starting}
        for one in services
    ]
    # A list that is too long loses its end, so the services with a missing image come first.
    described.sort(key=lambda one: (not one["isImageMissing"], one["name"]))
    keys = {re.split("==|!=", constraint)[0].strip() for one in described for constraint in one["constraints"]}
    rooms = [describe_node(node, placed.get(key, []), keys) for key, node in sorted(nodes.items())]
    print_list("workloads", [*({"service": one} for one in described), *({"node": one} for one in rooms)], MOST_LINES)
