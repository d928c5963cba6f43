"""What the plan of a deployment must know beside its writes. The session's program follows this one."""

import copy
import json
import re
import time
from typing import Any, Callable, Optional

Json = dict[str, Any]
# Returns the JSON at a path of the engine's API.
Read = Callable[..., Any]
# Takes a method, a path and a body. Returns the status, the headers and the body of the answer.
Ask = Callable[[str, str, Optional[Json]], tuple[int, Any, bytes]]

STACK_LABEL = "com.docker.stack.namespace"
DISKS = "/var/lib/everswarm/disks/"
TASK_FACTS = ("service", "state", "desired", "isOutdated", "machine", "container")
# No secret can have this name, because it ends with a hyphen.
NO_SECRET = "everswarm-trial-"
# The engine reports these mistakes with the status 500, as it does its own failures: manager/constraint/constraint.go
BAD_CONSTRAINT = re.compile(r"desc = ((key|value) '.*' is invalid|constraint expected one operator)")


def refusal_of(spec: Json, ask: Ask) -> Optional[str]:
    """Returns why the engine would refuse a service. This never changes anything.

    The engine checks a spec first, and then looks for its secrets. So a valid spec fails only for a secret that can't
    exist. Source: moby/swarmkit, manager/controlapi/service.go
    """
    trial = copy.deepcopy(spec)
    task = trial["TaskTemplate"]
    # The same deployment may create the networks, and free the ports.
    task["Networks"] = [one for one in task.get("Networks") or [] if one["Target"] == "ingress"]
    trial.pop("Networks", None)
    for port in (trial.get("EndpointSpec") or {}).get("Ports") or []:
        port["PublishedPort"] = 0
    missing = {"SecretID": NO_SECRET, "SecretName": NO_SECRET, "File": {"Name": NO_SECRET}}
    task["ContainerSpec"]["Secrets"] = [*(task["ContainerSpec"].get("Secrets") or []), missing]
    status, _, answer = ask("POST", "/services/create", trial)
    message = str(json.loads(answer).get("message", "")) if status in (400, 500) else ""
    is_invalid = status == 400 or BAD_CONSTRAINT.search(message)
    return message if is_invalid and NO_SECRET not in message else None


def node_facts(read: Read, with_load: bool) -> list[Json]:
    """Returns the nodes. With the load, `cpus` and `memory` are what no task has reserved."""
    nodes = {}
    for node in read("/nodes"):
        described = node.get("Description") or {}
        resources = described.get("Resources") or {}
        nodes[node["ID"]] = {
            "id": node["ID"],
            "hostname": described.get("Hostname", ""),
            "role": node["Spec"]["Role"],
            "labels": node["Spec"].get("Labels") or {},
            "engineLabels": (described.get("Engine") or {}).get("Labels") or {},
            "architecture": (described.get("Platform") or {}).get("Architecture", ""),
            "isActive": node["Spec"]["Availability"] == "active",
            "isReady": node["Status"]["State"] == "ready",
            "cpus": resources.get("NanoCPUs", 0),
            "memory": resources.get("MemoryBytes", 0),
        }
    for task in read("/tasks", filters={"desired-state": ["running"]}) if with_load else []:
        reserved = (task["Spec"].get("Resources") or {}).get("Reservations") or {}
        if task.get("NodeID") in nodes:
            nodes[task["NodeID"]]["cpus"] -= reserved.get("NanoCPUs", 0)
            nodes[task["NodeID"]]["memory"] -= reserved.get("MemoryBytes", 0)
    return list(nodes.values())


def engine_facts(read: Read) -> Json:
    """Returns what decides whether this engine can create a network or a secret, and find an image."""
    info = read("/info") or {}
    return {
        "version": info.get("ServerVersion", ""),
        "hasMirrors": bool((info.get("RegistryConfig") or {}).get("Mirrors")),
        "drivers": [*((info.get("Plugins") or {}).get("Network") or []), *(one["Name"] for one in read("/plugins"))],
        "networks": [
            {"name": one["Name"], "stack": (one.get("Labels") or {}).get(STACK_LABEL)} for one in read("/networks")
        ],
    }


def stack_facts(read: Read, tasks: list[Json], specs: list[Json]) -> Json:
    """Returns the facts for a stack that has these tasks, and will get these specs."""
    reserves = any((spec["TaskTemplate"].get("Resources") or {}).get("Reservations") for spec in specs)
    newest_first = sorted(tasks, key=lambda task: str(task["createdAt"]), reverse=True)
    return {
        "nodes": node_facts(read, reserves),
        "tasks": [{key: task[key] for key in TASK_FACTS} for task in newest_first],
        "engine": engine_facts(read),
    }


def disks_of(task_spec: Json) -> set[str]:
    """Returns the names of the volumes with disks that a task mounts."""
    mounts = (task_spec.get("ContainerSpec") or {}).get("Mounts") or []
    drivers = {one.get("Source", ""): (one.get("VolumeOptions") or {}).get("DriverConfig") or {} for one in mounts}
    return {name for name, driver in drivers.items() if (driver.get("Options") or {}).get("device") == DISKS + name}


def busy_disks(read: Read, specs: list[Json]) -> list[str]:
    """Returns the disks of these services on which a task is still stopping.

    Swarm lets a task wait only for the one that it replaces. It would start beside the task of a removed service, of a
    removed replica, or of the update before the last.
    """
    wanted = {name for spec in specs for name in disks_of(spec["TaskTemplate"])}
    if not wanted:
        return []
    # A task on a dead node never reports its end. And the engine kills a task with a disk within a minute.
    since = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - 120))
    ready = {node["ID"] for node in read("/nodes") if node["Status"]["State"] == "ready"}
    stopping = [
        task for task in read("/tasks")
        if task["DesiredState"] in ("shutdown", "remove")
        and task["Status"]["State"] in ("starting", "running")
        and task.get("NodeID") in ready
        and task["UpdatedAt"] > since
    ]
    return sorted({name for task in stopping for name in disks_of(task["Spec"]) & wanted})
