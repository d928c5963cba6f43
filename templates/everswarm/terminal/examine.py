"""Tells what only a container's own machine knows: why it ended, what its health check wrote, and where it listens."""

import os
import sys
from typing import Any

from everswarm.reports.health_checks import was_unhealthy
from everswarm.resources.kill_summary import kills_like_those_of
from everswarm.sockets import listening_sockets
from everswarm.terminal.calls import NotFound, ask
from everswarm.terminal.connection import Operator


def examine(operator: Operator, request: dict[str, Any]) -> None:
    container = ask("GET", f"/containers/{request['container']}/json")
    state = container["State"]
    checks = (state.get("Health") or {}).get("Log") or []
    settings = container["Config"].get("Healthcheck") or {}
    operator.send("P", {
        "isOutOfMemory": state["OOMKilled"],
        "memoryKills": kills_like_those_of(container["Id"], run_directory=sys.argv[2]),
        "memoryLimit": container["HostConfig"].get("Memory") or None,
        "healthCommand": settings.get("Test") or [],
        "healthSettings": {name: value for name, value in settings.items() if name != "Test"},
        "healthChecks": list(map(describe_check, checks)),
        "startedAt": state.get("StartedAt", ""),
        "wasUnhealthy": was_unhealthy(container),
        "imageProcessor": processor_of(container["Image"]),
        "machineProcessor": os.uname().machine,
        "listens": list(listening_sockets(state["Pid"])) if state["Running"] else None,
    })


def describe_check(check: dict[str, Any]) -> dict[str, Any]:
    times = {"startedAt": check.get("Start", ""), "endedAt": check.get("End", "")}
    return {"exitCode": check["ExitCode"], "output": check["Output"], **times}


def processor_of(image: str) -> Any:
    try:
        return ask("GET", f"/images/{image}/json").get("Architecture")
    except NotFound:
        return None
