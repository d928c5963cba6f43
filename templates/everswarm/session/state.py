"""Reads services with their tasks."""

import time

from everswarm.engine import read_engine
from everswarm.interrupted import interrupted_tasks
from everswarm.session.scaled_services import with_its_rollback
from everswarm.swarm import NAMESPACE, Json

MAX_FILTERED = 30


def services_of(stack):
    filters = {"label": [f"{NAMESPACE}={stack}"]} if stack else {}
    return [with_its_rollback(one) for one in read_engine("/services", filters=filters)]


def state(request):
    """Services with their tasks: those of a stack, or all."""
    services = services_of(request["stack"])
    chosen = {service["ID"]: service for service in services}
    filters = {"service": sorted(chosen)} if request["stack"] and len(chosen) <= MAX_FILTERED else {}
    tasks = read_engine("/tasks", filters=filters) if chosen else []
    nodes = {node["ID"]: node for node in read_engine("/nodes")}
    own = [task_of(task, chosen[task["ServiceID"]], nodes) for task in tasks if task["ServiceID"] in chosen]
    interrupted = interrupted_tasks(services, tasks, list(nodes.values()))
    own = [{**task, "wasInterrupted": True} if task["id"] in interrupted else task for task in own]
    return {"clock": time.time() * 1000, "services": services, "tasks": own}


def task_of(task, service, nodes):
    node = nodes.get(task.get("NodeID"), {})
    status = task.get("Status", {})
    return {
        "id": task["ID"],
        "service": task["ServiceID"],
        "slot": task.get("Slot"),
        "machine": node.get("Description", {}).get("Hostname"),
        "address": node.get("Status", {}).get("Addr"),
        "image": task.get("Spec", {}).get("ContainerSpec", {}).get("Image"),
        "createdAt": task["CreatedAt"],
        "changedAt": status.get("Timestamp"),
        "state": status.get("State"),
        "desired": task.get("DesiredState"),
        "error": status.get("Err"),
        "exitCode": status.get("ContainerStatus", {}).get("ExitCode"),
        "container": status.get("ContainerStatus", {}).get("ContainerID"),
        "isLost": node.get("Status", {}).get("State") != "ready",
        "isOutdated": version_of(task.get("Spec", {})) != version_of(service["Spec"].get("TaskTemplate", {})),
        **find_election(task),
    }


def find_election(task: Json) -> Json:
    """Tells when the last election in a task's life was. A new leader saves each network again, also in live tasks."""
    saved = [one.get("Network", {}).get("UpdatedAt", "") for one in task.get("NetworksAttachments") or []]
    # Docker leaves out the trailing zeros of a time, so two times only compare as text without their "Z".
    later = [stamp for stamp in saved if stamp.rstrip("Z") > task["CreatedAt"].rstrip("Z")]
    return {"electionAt": max(later)} if later else {}


def version_of(spec):
    """Swarm keeps a task whose machine fits new constraints. Only a service names its runtime."""
    return {name: value for name, value in spec.items() if name not in ("Placement", "Runtime")}
