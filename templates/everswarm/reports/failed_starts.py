"""Finds the nodes on which a service's tasks don't get as far as their program (Safety 39)."""

from typing import Optional

from everswarm.swarm import Json, seconds
from everswarm.task_times import ended_at, in_state_since, slot_of

# Seconds after which a failed start says nothing about the present.
RECENT = 600
# Seconds in one state after which a task may hang.
SLOW = 120
MOST_NODES = 50
MOST_SERVING_NODES = 5
# The states in which a task waits for its node alone.
UNDER_WAY = ("assigned", "accepted", "preparing", "starting")
VXLANS = "com.docker.network.driver.overlay.vxlanid_list"


def was_evicted(task: Json) -> bool:
    """The leader rejects a task whose node no longer meets its constraints, as when a restore takes its disk away."""
    return task["Status"].get("State") == "rejected" and "constraint enforcer" in task["Status"].get("Message", "")


def has_failed(task: Json) -> bool:
    """Asks at which step the task ended, not why. Source: moby/moby, daemon/cluster/executor/container/controller.go"""
    status = task["Status"]
    if status.get("State") == "rejected":
        return not was_evicted(task)
    return status.get("State") == "failed" and str(status.get("Err")).startswith("starting container failed")


def has_started(task: Json) -> bool:
    return task["Status"].get("State") in ("running", "complete", "failed") and not has_failed(task)


def hangs(task: Json, now: int) -> bool:
    is_due = task["DesiredState"] in ("running", "complete") and task["Status"].get("State") in UNDER_WAY
    return is_due and now - in_state_since(task) > SLOW


def vxlans_of(task: Json) -> list[str]:
    drivers = [one["Network"].get("DriverState") or {} for one in task.get("NetworksAttachments") or []]
    listed = ",".join((driver.get("Options") or {}).get(VXLANS, "") for driver in drivers)
    return [word for word in listed.split(",") if word.isascii() and word.isdigit()]


def word_for(own: list[Json], slots: dict[object, list[Json]], now: int) -> Optional[str]:
    """`own` are the tasks of one node. None: it has started a task since its last failure."""
    def end(task: Json) -> int:
        return ended_at(task, slots[slot_of(task)])

    started = max((seconds(task["CreatedAt"]) for task in own if has_started(task)), default=0)
    later = [task for task in own if seconds(task["CreatedAt"]) > started]
    failed = [task for task in later if has_failed(task) and now - end(task) < RECENT]
    hanging = [task for task in later if hangs(task, now)]
    if not failed and not hanging:
        return None
    last = max(hanging, key=in_state_since) if hanging else max(failed, key=end)
    age = 0 if hanging else max(1, now - end(last))
    # A task also stays `starting` while its program runs and is not yet healthy.
    lasts = len(failed) > 1 or any(task["Status"]["State"] != "starting" for task in hanging)
    running = (task for slot in slots.values() for task in slot if task["Status"].get("State") == "running")
    runs_elsewhere = any(task["NodeID"] != last["NodeID"] and task["Spec"] == last["Spec"] for task in running)
    return ":".join([last["NodeID"], str(age), "e" if lasts and runs_elsewhere else "-", *vxlans_of(last)])


def failed_starts(tasks: list[Json], now: int) -> list[str]:
    """Takes a service's tasks on the nodes that work. A node gets one word at most, so it can't crowd out others."""
    by_node: dict[str, list[Json]] = {}
    slots: dict[object, list[Json]] = {}
    for task in tasks:
        by_node.setdefault(task["NodeID"], []).append(task)
        slots.setdefault(slot_of(task), []).append(task)
    words = (word_for(own, slots, now) for own in by_node.values())
    return sorted(filter(None, words))[:MOST_NODES]


def unanswering_nodes(nodes: list[Json], visits: list[Json]) -> list[str]:
    """Takes the nodes on which a service runs. Names them unless each visit has got an answer from the service."""
    has_answered = all(isinstance(visit["answer"], int) and visit["answer"] < 500 for visit in visits)
    return [] if has_answered else sorted({f"@{node['ID']}" for node in nodes})[:MOST_SERVING_NODES]
