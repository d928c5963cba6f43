"""Finds out whether a task exited with 0 because Docker stopped it after failed health checks.

Most servers exit with 0 on SIGTERM, and Swarm then records only `complete`. The container knows more, but a manager
can inspect only the containers of its own machine.
"""

import time

from everswarm.engine import read_engine, seconds_until
from everswarm.swarm import Json

DEFAULT_RETRIES = 3
# Seconds for all containers together, because the list of services matters more.
TIMEOUT = 1


def declares_check(task: Json) -> bool:
    check = (task["Spec"].get("ContainerSpec") or {}).get("Healthcheck")
    return bool(check and check.get("Test") != ["NONE"])


def was_unhealthy(container: Json) -> bool:
    """Docker calls every stopped container `unhealthy`, so only the number of failed checks tells."""
    retries = (container["Config"].get("Healthcheck") or {}).get("Retries") or DEFAULT_RETRIES
    return bool((container["State"].get("Health") or {}).get("FailingStreak", 0) >= retries)


def judge_completed_tasks(tasks: list[Json]) -> dict[str, bool]:
    """Returns by task id whether it was unhealthy. A task whose container is out of reach is left out."""
    deadline = time.monotonic() + TIMEOUT
    completed = [task for task in tasks if task["Status"].get("State") == "complete"]
    verdicts = {}
    for task in sorted(completed, key=lambda one: str(one["UpdatedAt"]), reverse=True):
        if time.monotonic() > deadline:
            break
        try:
            path = f"/containers/{task['Status']['ContainerStatus']['ContainerID']}/json"
            verdicts[task["ID"]] = was_unhealthy(dict(read_engine(path, seconds=seconds_until(deadline))))
        except (OSError, KeyError):
            continue
    return verdicts
