"""Recognizes the failed tasks that a machine's death and return leave behind, which say nothing about their service.

`wasLost` in lib/services asks the same about the tasks of a release.
"""

from everswarm.swarm import Json, seconds
from everswarm.task_times import in_state_since

# An engine that starts after a power cut gives this exit code to the containers that were running.
POWER_CUT = 255
# Seconds. A task's end and the creation of the next task are timed by the clocks of different machines.
CLOCK_SKEW = 2
# An engine that is still starting rejects a task with these words. Source: moby/moby, libnetwork/controller.go
ENGINE_NOT_READY = "when swarm is not active"


def was_engine_not_ready(task: Json) -> bool:
    return ENGINE_NOT_READY in str(task["Status"].get("Err"))


def was_lost_with_machine(task: Json, slot: list[Json]) -> bool:
    """A program can exit with 255 too. But then Swarm replaces the task only after the machine reports that end."""
    status = task["Status"]
    if status.get("State") == "rejected":
        # An engine that rejects one task after the other is broken, and that must show as a crash loop.
        older = slot[slot.index(task) + 1:]
        return was_engine_not_ready(task) and not any(map(was_engine_not_ready, older[:1]))
    if (status.get("ContainerStatus") or {}).get("ExitCode") != POWER_CUT:
        return False
    created, reported = seconds(task["CreatedAt"]), in_state_since(task)
    return any(created < seconds(other["CreatedAt"]) < reported - CLOCK_SKEW for other in slot)
