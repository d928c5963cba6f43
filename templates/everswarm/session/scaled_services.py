"""Lets a deployment see a service as if the controller had never scaled it."""

from typing import Any

from everswarm.swarm import ROLLED_BACK


def with_its_rollback(service: dict[str, Any]) -> dict[str, Any]:
    """Returns a service with the status that scaling has erased, and without the label for it."""
    labels = dict(service["Spec"].get("Labels") or {})
    if ROLLED_BACK not in labels:
        return service
    began = labels.pop(ROLLED_BACK)
    status = service.get("UpdateStatus") or {}
    if not status.get("State"):
        status = {"State": "rollback_completed", "StartedAt": began, "Message": "rollback completed"}
    return {**service, "Spec": {**service["Spec"], "Labels": labels}, "UpdateStatus": status}


def is_updating(service: dict[str, Any]) -> bool:
    """Whether an update or a rollback is under way, or paused."""
    return not ((service.get("UpdateStatus") or {}).get("State") or "completed").endswith("completed")


def is_only_scaled(planned: dict[str, Any], present: dict[str, Any]) -> bool:
    """Whether two specs of a replicated service differ in nothing but their number."""
    return "Replicated" in present["Mode"] and {**planned, "Mode": None} == {**present, "Mode": None}


def with_number_of(present: dict[str, Any], spec: dict[str, Any], bounds: dict[str, int]) -> dict[str, Any]:
    """Returns a spec with the present number of replicas, or the nearest one within the bounds."""
    number = present["Mode"]["Replicated"].get("Replicas", 1)
    return {**spec, "Mode": {"Replicated": {"Replicas": min(max(number, bounds["min"]), bounds["max"])}}}
