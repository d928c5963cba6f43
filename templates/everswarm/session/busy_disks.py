"""Finds the disks on which no new task may start yet (Safety 22)."""

import time

from everswarm.engine import read_engine
from everswarm.swarm import Json

DISKS = "/var/lib/everswarm/disks/"


def disks_of(task_spec: Json) -> set[str]:
    """Returns the names of the volumes with disks that a task mounts."""
    mounts = (task_spec.get("ContainerSpec") or {}).get("Mounts") or []
    drivers = {one.get("Source", ""): (one.get("VolumeOptions") or {}).get("DriverConfig") or {} for one in mounts}
    return {name for name, driver in drivers.items() if (driver.get("Options") or {}).get("device") == DISKS + name}


def may_still_stop(task: Json) -> bool:
    """A removed task counts for its whole grace period, because the next one on its disk may have another lock."""
    grace = (task["Spec"].get("ContainerSpec") or {}).get("StopGracePeriod", 0) / 1e9
    seconds = max(120, grace + 30) if task["DesiredState"] == "remove" else 120
    return str(task["UpdatedAt"]) > time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - seconds))


def busy_disks(specs: list[Json]) -> list[str]:
    """Returns the disks of these services on which a task is still stopping.

    Swarm lets a task wait only for the one that it replaces. It would start beside the task of a removed service, of a
    removed replica, or of the update before the last.
    """
    wanted = {name for spec in specs for name in disks_of(spec["TaskTemplate"])}
    if not wanted:
        return []
    # A task on a dead node never reports its end.
    ready = {node["ID"] for node in read_engine("/nodes") if node["Status"]["State"] == "ready"}
    stopping = [
        task for task in read_engine("/tasks")
        if task["DesiredState"] in ("shutdown", "remove")
        and task["Status"]["State"] in ("starting", "running")
        and task.get("NodeID") in ready
        and may_still_stop(task)
    ]
    return sorted({name for task in stopping for name in disks_of(task["Spec"]) & wanted})
