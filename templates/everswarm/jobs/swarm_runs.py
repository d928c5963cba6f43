"""Reads the runs of jobs from the engine."""

import json
import sys
from typing import Optional

from everswarm.engine import Answer, Headers, ask_engine, with_query
from everswarm.swarm import RUN, Json, seconds
from everswarm.task_times import ended_at

TIMEOUT = "everswarm.timeout"
# How a task can end, and what that means for its run.
ENDS = {"complete": "complete", "failed": "failed", "rejected": "rejected"}
ENDS.update(dict.fromkeys(("shutdown", "orphaned", "remove"), "lost"))


def ask(method: str, path: str, body: Optional[Json] = None, headers: Headers = None) -> Answer:
    """The status is 0 if the engine did not answer."""
    try:
        return ask_engine(method, f"/{path}", body, headers, seconds=6)
    except OSError:
        return Answer(0, [], b"")


def read(kind: str, **filters: list[str]) -> list[Json]:
    answer = ask("GET", with_query(kind, filters=filters))
    if answer.status != 200:
        sys.exit(f"everswarm: 1 the engine does not list its {kind} (status {answer.status})")
    return json.loads(answer.body) or []


def replicas_of(service: Json) -> Optional[int]:
    replicated = service["Spec"]["Mode"].get("Replicated")
    return None if replicated is None else int(replicated.get("Replicas", 1))


def state_of(task: Json, tasks: list[Json], nodes: dict[str, str]) -> Json:
    """It has no text that a container or a worker wrote."""
    state, node = task["Status"].get("State"), task.get("NodeID")
    if state in ENDS:
        container = task["Status"].get("ContainerStatus") or {}
        code = container.get("ExitCode") if container.get("ContainerID") and ENDS[state] != "lost" else None
        known = {"exit": code} if code in range(256) else {}
        return {"phase": "over", "end": ENDS[state], "ended": ended_at(task, tasks), **known}
    if not node and task["DesiredState"] in ("ready", "running"):
        return {"phase": "waiting"}
    if node not in nodes:
        return {"phase": "over", "end": "lost"}
    has_container = state in ("starting", "running")
    return {"phase": "cut-off" if nodes[node] == "down" else "running" if has_container else "waiting", "node": node}


def describe_run(service: Json, tasks: list[Json], nodes: dict[str, str]) -> Json:
    spec, created = service["Spec"], seconds(service["CreatedAt"])
    limit = spec["Labels"].get(TIMEOUT, "")[:-1]
    is_cancelled = replicas_of(service) == 0
    without_task = {"phase": "over", "end": "lost"} if is_cancelled else {"phase": "waiting"}
    # A run has one task, unless a person has updated its service.
    states = [state_of(task, tasks, nodes) for task in sorted(tasks, key=lambda one: seconds(one["CreatedAt"]))]
    grace = (spec["TaskTemplate"].get("ContainerSpec") or {}).get("StopGracePeriod", 10**10)
    return {
        "run": spec["Name"],
        "job": spec["Labels"][RUN],
        "created": created,
        "limit": created + (int(limit[:9]) if limit.isascii() and limit.isdigit() else 3600),
        "grace": min(max(0, -(-grace // 10**9)), 86400),
        "cancelled": is_cancelled,
        **min(states, key=lambda one: bool(one["phase"] == "over"), default=without_task),
    }


def is_run(service: Json) -> bool:
    """People may give the label to a service of their own."""
    name, job = service["Spec"]["Name"], (service["Spec"].get("Labels") or {}).get(RUN, "")
    is_name = 0 < len(job) <= 63 and job.isascii() and job.replace("_", "").replace("-", "").isalnum()
    return bool(is_name and name.startswith(job[:41]) and name[-12:].isdigit() and replicas_of(service) is not None)


def list_runs() -> list[Json]:
    services = list(filter(is_run, read("services", label=[RUN])))
    if not services:
        return []
    tasks: dict[str, list[Json]] = {}
    for task in read("tasks", label=[RUN]):
        tasks.setdefault(task.get("ServiceID", ""), []).append(task)
    nodes = {node["ID"]: node.get("Status", {}).get("State") for node in read("nodes")}
    return [describe_run(service, tasks.get(service["ID"], []), nodes) for service in services]
