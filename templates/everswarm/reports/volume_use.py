"""Prints the probe's line `volumes`: how the services use named volumes. templates/README.md describes it.

Usage: volume_use.py <socket of the engine> <file with its list of services> <file with the nodes' labels>
<room in characters> <prefix of the disks' labels> <label for disposable data> <its value>
"""

import json
import sys
from typing import Any

from everswarm.engine import read_engine
from everswarm.report import json_line, pack_longest
from everswarm.swarm import ONCE, RUN

MOST_LINES = 4096


def local_volumes(spec: dict[str, Any], disposable: list[str]) -> list[str]:
    """The names of the volumes that Docker keeps on the machine's own disk, apart from those that may be lost."""
    key, value = disposable
    labels = spec.get("Labels") or {}
    if ONCE in labels or labels.get(key) == value:
        return []
    names = set()
    for mount in (spec.get("TaskTemplate", {}).get("ContainerSpec") or {}).get("Mounts") or []:
        options = mount.get("VolumeOptions") or {}
        driver = options.get("DriverConfig") or {}
        name = mount.get("Source") or ""
        # Each task gets a new volume if the name is missing or contains the task's id.
        lasts = name != "" and ".Task.ID" not in name and ".Task.Name" not in name
        is_local = driver.get("Name", "") in ("", "local") and not driver.get("Options")
        if mount.get("Type") == "volume" and lasts and is_local and (options.get("Labels") or {}).get(key) != value:
            names.add(name[:255])
    return sorted(names)


def further_constraints(spec: dict[str, Any], prefix: str) -> list[str]:
    """What else a service beside a disk demands of its machine. Its labels name its own disks already."""
    constraints = (spec.get("TaskTemplate", {}).get("Placement") or {}).get("Constraints") or []
    if not any(prefix in one for one in constraints):
        return []
    own = {f"node.labels.{key}==here" for key in spec.get("Labels") or {}}
    return [one for one in constraints if one not in own]


def describe(spec: dict[str, Any], prefix: str, disposable: list[str]) -> dict[str, Any]:
    labels = spec.get("Labels") or {}
    constraints = further_constraints(spec, prefix)
    return {
        "name": spec.get("Name", ""),
        "global": any(mode in spec.get("Mode", {}) for mode in ("Global", "GlobalJob")),
        "wishes": {key[len(prefix):][:255]: value[:100] for key, value in labels.items() if key.startswith(prefix)},
        "local": local_volumes(spec, disposable),
        "nodes": [],
        **({"constraints": constraints} if constraints else {}),
    }


def describe_all(listed: list[dict[str, Any]], prefix: str, disposable: list[str]) -> dict[str, dict[str, Any]]:
    """By id. No deployment changes a run, so its job says which of its volumes still count."""
    services = {one["ID"]: describe(one["Spec"], prefix, disposable) for one in listed}
    local = {one["name"]: one["local"] for one in services.values()}
    for one in listed:
        job, own = (one["Spec"].get("Labels") or {}).get(RUN), services[one["ID"]]
        if job is not None:
            own["local"] = [name for name in own["local"] if name in local.get(job, [])]
    return services


def add_nodes(services: dict[str, dict[str, Any]]) -> bool:
    """Notes where the local volumes are. Returns False if the engine does not list the tasks in time."""
    ids = [key for key, one in services.items() if one["local"] and not one["global"]]
    if not ids:
        return True
    try:
        listed = read_engine("/tasks", seconds=2, filters={"service": ids})
    except OSError:
        return False
    slots: dict[tuple[str, int], list[dict[str, Any]]] = {}
    for task in listed:
        if task.get("NodeID") and task["ServiceID"] in services:
            slots.setdefault((task["ServiceID"], task.get("Slot", 0)), []).append(task)
    for (key, _), tasks in slots.items():
        running = [task for task in tasks if task["Status"]["State"] == task["DesiredState"] == "running"]
        # A task that fails on an empty volume must not hide the node with the data.
        former = [task for task in tasks if (task["Status"].get("ContainerStatus") or {}).get("ContainerID")]
        services[key]["nodes"] = sorted({*services[key]["nodes"], *(task["NodeID"] for task in running or former)})
    return True


def in_order(services: list[dict[str, Any]]) -> list[str]:
    """The lines of the services. First come those that name each disk once, because a long list is cut at its end."""
    wished: set[str] = set()
    ranked = []
    for one in services:
        rank = 0 if set(one["wishes"]) - wished else 1 if one["wishes"] else 3 if one["global"] else 2
        wished.update(one["wishes"])
        if one["wishes"] or one["local"] or "constraints" in one:
            ranked.append((rank, "service " + json_line(one)))
    return [line for _, line in sorted(ranked)]


def fitting(labels: list[str], services: list[str], is_cut: bool, room: int) -> str:
    """Packs all labels, and as many services as fit into `room` characters."""
    def lines_with(count: int) -> list[str]:
        return labels + services[:count] + (["cut"] if is_cut or count < len(services) else [])

    if len(labels) >= MOST_LINES:
        return "failed"
    return pack_longest(lines_with, min(len(services), MOST_LINES - len(labels) - 1), room)


def main() -> None:
    services_file, labels_file, room, prefix, *disposable = sys.argv[2:]
    with open(services_file, encoding="utf-8") as file:
        services = describe_all(json.load(file), prefix, disposable)
    with open(labels_file, encoding="utf-8") as file:
        labels = [line.rstrip("\n").replace(f' "{prefix}', ' "', 1) for line in file]
    is_cut = not add_nodes(services)
    lines = in_order(list(services.values()))
    if labels or lines:
        print("volumes", fitting(labels, lines, is_cut, int(room)))
