"""Changes the replicas of services, and nothing about their tasks. templates/README.md describes the output.

Usage: scale.py <socket of the engine> <service id>:<version>:<replicas>,...
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from everswarm.engine import ask_engine
from everswarm.swarm import ROLLED_BACK

UNFINISHED = ("updating", "paused", "rollback_started", "rollback_paused")


def ask(path: str, body: Any = None) -> tuple[int, Any]:
    answer = ask_engine("GET" if body is None else "POST", path, body, seconds=6)
    return answer.status, json.loads(answer.body)


def scaled_spec(service: Any, replicas: int) -> Any:
    spec, update = service["Spec"], service.get("UpdateStatus") or {}
    spec["Mode"]["Replicated"]["Replicas"] = replicas
    if update.get("State") == "rollback_completed":
        spec["Labels"][ROLLED_BACK] = update.get("StartedAt", "")
    elif update.get("State") == "completed":
        spec["Labels"].pop(ROLLED_BACK, None)
    return spec


def scale(service_id: str, version: str, replicas: str) -> str:
    status, answer = ask(f"/services/{service_id}")
    if status == 200:
        if answer["Version"]["Index"] != int(version) or (answer.get("UpdateStatus") or {}).get("State") in UNFINISHED:
            return "changed"
        # Without a header for the registry, the engine keeps the service's credentials.
        status, answer = ask(f"/services/{service_id}/update?version={version}", scaled_spec(answer, int(replicas)))
    if status == 200:
        return "scaled"
    message = " ".join(str(answer.get("message")).split())
    return "changed" if status == 404 or "out of sequence" in message else f"failed {message[:200]}"


def result_of(order: str) -> str:
    service_id, version, replicas = order.split(":")
    try:
        return f"{service_id} {scale(service_id, version, replicas)}"
    except (OSError, ValueError) as error:
        return f"{service_id} failed the engine does not answer: {error}"


def main() -> None:
    with ThreadPoolExecutor(8) as pool:
        print(*pool.map(result_of, sys.argv[2].split(",")), sep="\n")
