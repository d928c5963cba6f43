"""Counts the tasks of services. A program that lists services follows it in one text."""

import json
import subprocess
from collections import Counter
from typing import Any

Json = dict[str, Any]


def read_list(socket: str, path: str, seconds: int, filters: Json) -> list[Json]:
    request = ["curl", "-s", "--fail", "--max-time", str(seconds), "--unix-socket", socket, "--get"]
    request += [f"http://localhost/{path}", "--data-urlencode", "filters=" + json.dumps(filters)]
    return json.loads(subprocess.run(request, stdout=subprocess.PIPE, check=True).stdout) or []


def count_equal(tasks: list[tuple[Json, str]]) -> dict[str, list[str]]:
    """Returns `<number> <node, or -> <remark>` for equal tasks, by the id of their service."""
    counts = Counter((task["ServiceID"], task.get("NodeID") or "-", remark) for task, remark in tasks)
    by_service: dict[str, list[str]] = {}
    for (service, node, remark), count in sorted(counts.items()):
        by_service.setdefault(service, []).append(f"{count} {node} {remark}".rstrip())
    return by_service


def service_line(facts: Json) -> str:
    return "service " + json.dumps(facts, separators=(",", ":"))
