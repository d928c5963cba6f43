"""Describes whether a service can leave a machine without an interruption, and whether its tasks end by themselves."""

import time

from everswarm.restarts import is_meant_to_end, policy_of, runs_only_once
from everswarm.swarm import ENDED, Json, seconds

DEFAULT_GRACE_SECONDS = 10
# A restart that has failed is tried again in the next weekly window.
FAILED_RESTART_SECONDS = 6 * 24 * 3600
STARTING = ("assigned", "accepted", "preparing", "ready", "starting")
# With a longer restart delay, a service repeats work on a schedule, and its next task is not about to start.
MAX_RESTART_DELAY_SECONDS = 60


def ends_by_itself(service: Json) -> bool:
    """A service that never restarts counts as a server if it has ports, unless it is meant to end."""
    has_ports = bool((service["Spec"].get("EndpointSpec") or {}).get("Ports"))
    return is_meant_to_end(service) or (runs_only_once(service) and not has_ports)


def grace_of(service: Json) -> float:
    container = service["Spec"]["TaskTemplate"].get("ContainerSpec") or {}
    return float(container.get("StopGracePeriod", DEFAULT_GRACE_SECONDS * 10**9)) / 10**9


def update_state_of(service: Json) -> str:
    return str((service.get("UpdateStatus") or {}).get("State", ""))


def needs_all_tasks(service: Json) -> bool:
    """True if the tasks that should run don't tell enough. The desired state of a Swarm job's task is "complete"."""
    is_slow_to_stop = grace_of(service) > DEFAULT_GRACE_SECONDS
    return ends_by_itself(service) or is_slow_to_stop or update_state_of(service) == "rollback_completed"


def is_running(task: Json) -> bool:
    return bool(task["Status"]["State"] == "running" and task.get("DesiredState") not in ("shutdown", "remove"))


def is_starting(task: Json) -> bool:
    """A task's desired state is "ready" during its restart delay, and until the task that it replaces has stopped."""
    is_due_soon = policy_of(task["Spec"]).get("Delay", 0) <= MAX_RESTART_DELAY_SECONDS * 10**9
    wanted = ("running", "ready") if is_due_soon else ("running",)
    return task.get("DesiredState") in wanted and task["Status"]["State"] in STARTING


def judge_update(service: Json, tasks: list[Json], age: float) -> str:
    template, state = service["Spec"]["TaskTemplate"], update_state_of(service)
    if state in ("updating", "rollback_started"):
        return "running"
    same = [task for task in tasks if task["Spec"].get("ContainerSpec") == template.get("ContainerSpec")]
    force = template.get("ForceUpdate", 0)
    working = [task for task in same if is_running(task) and task["Spec"].get("ForceUpdate", 0) == force]
    if state in ("paused", "rollback_paused"):
        # Swarm also pauses an update whose task has crashed once, and has worked ever since.
        return "paused" if working else "failed"
    if state != "rollback_completed" or age > FAILED_RESTART_SECONDS:
        return "done"
    # After a failed release, Swarm returns to a version that may well start. After a failed restart, it doesn't.
    restarts = [task["CreatedAt"] for task in same if task["Spec"].get("ForceUpdate", 0) > force]
    return "failed" if restarts and all(task["CreatedAt"] < max(restarts) for task in working) else "done"


def describe_movement(service: Json, tasks: list[Json]) -> Json:
    spec = service["Spec"]
    config = spec.get("UpdateConfig") or {"Parallelism": 1}
    replicas = (spec["Mode"].get("Replicated") or {}).get("Replicas", 1)
    stops = "in-turn" if 0 < config.get("Parallelism", 0) < replicas else "all-at-once"
    age = max(0, int(time.time()) - seconds(service["UpdatedAt"])) if "UpdatedAt" in service else 0
    unfinished = [task for task in tasks if task["Status"]["State"] not in ENDED]
    return {
        "id": service["ID"],
        "replicas": replicas,
        "restart": "start-first" if config.get("Order") == "start-first" else stops,
        "update": judge_update(service, tasks, age),
        "changedFor": age * 1000,
        "stopGrace": int(grace_of(service) * 1000),
        "unplaced": sum(not task.get("NodeID") and task.get("DesiredState") != "shutdown" for task in unfinished),
        "busyOn": sorted({task["NodeID"] for task in unfinished if task.get("NodeID")}),
    }
