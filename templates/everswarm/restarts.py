"""Says which work Swarm doesn't start again. The drain, the trial of a new AMI and the messages all ask here."""

from everswarm.swarm import ONCE, RUN, SCHEDULE, Json, labels_of


def always_restarts(task: Json) -> bool:
    return bool((task["Spec"].get("RestartPolicy") or {}).get("Condition", "any") == "any")


def is_meant_to_end(service: Json) -> bool:
    """Jobs, release steps and migrations must never look like a server that needs a restart."""
    labels = labels_of(service)
    is_job = not {"Replicated", "Global"} & set(service["Spec"]["Mode"])
    return is_job or any(name in labels for name in (ONCE, RUN, SCHEDULE, "everswarm.runs"))


def policy_of(template: Json) -> Json:
    return dict(template.get("RestartPolicy") or {})


def runs_only_once(service: Json) -> bool:
    """Whether nobody can expect the service to run again after its machine has been drained."""
    return is_meant_to_end(service) or policy_of(service["Spec"]["TaskTemplate"]).get("Condition") == "none"


def may_stay_stopped(template: Json) -> bool:
    """Whether a drain can end a task for good. Swarm counts a drain against `max_attempts`."""
    policy = policy_of(template)
    return policy.get("Condition") == "none" or bool(policy.get("MaxAttempts"))


def has_given_up(service: Json, tasks: list[Json]) -> bool:
    """Whether the service lacks a task that its restart policy lets Swarm not replace.

    This shows only afterwards, because Swarm's leader counts the used attempts in its memory.
    """
    template = service["Spec"]["TaskTemplate"]
    if policy_of(template).get("Condition", "any") == "any" and not may_stay_stopped(template):
        return False
    wanted = {task.get("Slot") or task.get("NodeID") for task in tasks if task["DesiredState"] in ("ready", "running")}
    replicated = service["Spec"]["Mode"].get("Replicated")
    if replicated is not None:
        return bool(len(wanted) < replicated.get("Replicas", 1))
    return any(task["Status"].get("State") in ("complete", "failed") and task["NodeID"] not in wanted for task in tasks)
