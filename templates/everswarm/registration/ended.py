"""The step that asks a task's own machine whether a shutdown has ended the task, or whether its work was done.

Both kinds of task exit with 0, and Docker notes nothing else about them. So the times of the machine's containers
decide, which all come from one clock. Why: docs/decisions/0118-a-task-that-a-shutdown-has-ended-starts-again.md
"""

from everswarm.engine import read_engine
from everswarm.interrupted import SHUTDOWN_DURATION, moment, read_container_states, read_engine_start, was_outlived
from everswarm.registration.containers import REQUEST_SECONDS, SEARCH_SECONDS, is_recent, may_lose_data
from everswarm.resources.isolation import isolate
from everswarm.swarm import Json
from everswarm.time_limit import time_limit

DEFAULT_RETRIES = 3


def ended_with_engine(state: Json, noticed_at: float) -> bool:
    """Whether a container has exited while its engine was stopping.

    An engine that runs notices each exit at once. A stopping engine leaves the Swarm first, so only the next one does.
    """
    ended, engine_started = moment(state["FinishedAt"]), read_engine_start()
    if not ended < engine_started <= noticed_at:
        return False
    # The next engine also notices an exit again if no leader has recorded that exit. Other containers then show that
    # the previous engine went on working.
    states = read_container_states()
    has_started_another = any(ended + SHUTDOWN_DURATION < moment(one["StartedAt"]) < engine_started for one in states)
    return not has_started_another and not was_outlived(ended, states)


def has_failed_check(container: Json) -> bool:
    """Docker stops a task that keeps failing its health check, and most programs then exit with 0."""
    retries = (container["Config"].get("Healthcheck") or {}).get("Retries") or DEFAULT_RETRIES
    return bool((container["State"].get("Health") or {}).get("FailingStreak", 0) >= retries)


def judge_ended_container(container_id: str, noticed_at: float) -> str:
    """Returns a verdict that templates/README.md lists."""
    container = read_engine(f"/containers/{container_id}/json", REQUEST_SECONDS)
    state = container["State"]
    if state["Running"] or state["ExitCode"] != 0:
        return "finished"
    if not ended_with_engine(state, noticed_at):
        return "unhealthy" if has_failed_check(container) else "has-data" if may_lose_data(container) else "finished"
    if not is_recent(state["FinishedAt"]):
        return "old"
    return "has-data" if may_lose_data(container) else "interrupted"


def judge_ended_tasks(noticed_by_task: dict[str, str]) -> list[Json]:
    """Judges those of the tasks whose containers this machine still has.

    Each task comes with the time at which its engine has noticed the exit, in milliseconds since the epoch.
    """
    verdicts = []
    with time_limit(SEARCH_SECONDS):
        for container in read_engine("/containers/json", REQUEST_SECONDS, all="1"):
            task_id = (container["Labels"] or {}).get("com.docker.swarm.task.id")
            if task_id in noticed_by_task:
                with isolate("check why a task has ended"):
                    verdict = judge_ended_container(container["Id"], int(noticed_by_task[task_id]) / 1000)
                    verdicts.append({"id": task_id, "verdict": verdict})
    return verdicts
