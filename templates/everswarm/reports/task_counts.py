"""Counts the tasks of services."""

from collections import Counter

from everswarm.report import json_line
from everswarm.swarm import Json


def count_equal(tasks: list[tuple[Json, str]]) -> dict[str, list[str]]:
    """Returns `<number> <node, or -> <remark>` for equal tasks, by the id of their service."""
    counts = Counter((task["ServiceID"], task.get("NodeID") or "-", remark) for task, remark in tasks)
    by_service: dict[str, list[str]] = {}
    for (service, node, remark), count in sorted(counts.items()):
        by_service.setdefault(service, []).append(f"{count} {node} {remark}".rstrip())
    return by_service


def service_line(facts: Json) -> str:
    return "service " + json_line(facts)
