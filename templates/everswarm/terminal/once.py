"""Runs one command as a new task of a service.

A manager creates a service with one task, and removes it when the command has ended or the operator is gone. A second
session, on the task's machine, passes the streams.
"""

import base64
import json
import re
import secrets
import subprocess
import time

from everswarm.swarm import ONCE
from everswarm.terminal.calls import NotFound, Refused, Unavailable, ask, open_stream
from everswarm.terminal.connection import HungUp
from everswarm.terminal.execute import KILLED, container_of, machine_of, resize, service_named
from everswarm.terminal.piped import as_waiting_shell, begin_with_pipe
from everswarm.terminal.removal import remove, remove_left_over, try_to_remove
from everswarm.terminal.streams import Streams

# Only a longer wait needs a reason.
PATIENCE = 3
# How the labels begin with which a service asks for disks.
DISK = "everswarm.disk."
KEEPALIVE = "everswarm.keepalive"
# The engine passes on the output from this log. Other drivers change bytes or can't be read.
LOG = {"Name": "local", "Options": {"max-size": "1g", "max-file": "2", "compress": "false"}}


def once(operator, request):
    operator.afterwards.append(remove_left_over)
    spec = spec_for_once(request.get("spec") or service_named(request["service"])["Spec"], request)
    name = spec["Name"]
    authentication = authentication_for(spec["TaskTemplate"]["ContainerSpec"]["Image"])
    operator.afterwards.insert(0, lambda: remove(name))
    try:
        create(spec, authentication)
        task = await_container(operator, name)
        operator.send("A", {"machine": machine_of(task), "container": container_of(task), "service": name})
        while not any(kind == "D" for kind, _ in operator.frames(1)):
            pass
    except Refused:
        try_to_remove(name)
        raise
    try_to_remove(name)
    return operator.send("Z", {"code": 0})


def create(spec, authentication):
    try:
        ask("POST", "/services/create", spec, authentication)
    except Unavailable as error:
        # The command may have begun, so no other manager must begin it again.
        raise Refused(f"it is unknown whether the command began: {error}") from error


def spec_for_once(spec, request):
    """The service's spec for one task without ports, checks, labels and aliases, so that nothing sends it requests."""
    task = {**spec["TaskTemplate"], "RestartPolicy": {"Condition": "none"}, "LogDriver": LOG}
    if "ContainerSpec" not in task:
        raise Refused(f"{spec['Name']} has no containers")
    # A first release step runs before its service exists, so it must ask for the disks itself.
    wishes = {name: value for name, value in (spec.get("Labels") or {}).items() if name.startswith(DISK)}
    joined = task.get("Networks") or spec.get("Networks") or []
    networks = [{**one, "Aliases": None} for one in joined]
    own = {"User": request["user"], "Dir": request["directory"]}
    task["Networks"] = networks
    # `deploy` gives `db` the host name `db.task` or `db`. In another task, both lead `db` away from the service.
    stack = (spec.get("Labels") or {}).get("com.docker.stack.namespace", "")
    names = [spec["Name"], *(alias for one in joined for alias in one.get("Aliases") or [])]
    dashed = [re.sub(r"[_.]", "-", spec["Name"][len(stack) + 1:])] if wishes else []
    if task["ContainerSpec"].get("Hostname") in [name + suffix for name in names + dashed for suffix in ("", ".task")]:
        task["ContainerSpec"] = {**task["ContainerSpec"], "Hostname": ""}
    task["ContainerSpec"] = {
        **task["ContainerSpec"],
        **{name: value for name, value in own.items() if value},
        "Args": request["command"],
        "Env": with_variables(task["ContainerSpec"].get("Env") or [], request["env"]),
        "TTY": request["tty"],
        "OpenStdin": request["input"],
        "Healthcheck": {"Test": ["NONE"]},
        "Labels": {name: value for name, value in (task["ContainerSpec"].get("Labels") or {}).items() if name == KEEPALIVE},
    }
    if is_piped(request):
        task["ContainerSpec"] = as_waiting_shell(task["ContainerSpec"])
    return {
        "Name": f"{spec['Name'][:50]}-once-{secrets.token_hex(3)}",
        "Labels": {ONCE: request.get("stack", ""), **wishes},
        "TaskTemplate": task,
        "Mode": {"Replicated": {"Replicas": 1}},
    }


def is_piped(request):
    return request["input"] and not request["tty"]


def with_variables(env, given):
    """Replaces variables. With one twice, many programs would see the first."""
    names = {one.split("=")[0] for one in given}
    return [one for one in env if one.split("=")[0] not in names] + given


def authentication_for(image):
    """The credentials with which all machines get the image. This machine renews those of the declared registries."""
    host = image.split("/")[0]
    server = host if "/" in image and re.search(r"[.:]|^localhost$", host) else "https://index.docker.io/v1/"
    try:
        found = subprocess.run(
            ["docker-credential-everswarm", "get"], input=server, capture_output=True, text=True, timeout=20, check=True,
        )
        known = json.loads(found.stdout)
    except (OSError, subprocess.SubprocessError, ValueError):
        return {}
    content = {"username": known["Username"], "password": known["Secret"], "serveraddress": server}
    return {"X-Registry-Auth": base64.urlsafe_b64encode(json.dumps(content).encode()).decode()}


def await_container(operator, service):
    """Waits until the task has a container, and says why it has none yet."""
    began, told = time.monotonic(), None
    while True:
        try:
            tasks = ask("GET", "/tasks", filters={"service": [service]})
            why = reason_to_wait(tasks[0]) if tasks else None
        except Unavailable as error:
            tasks, why = [], str(error)
        if tasks and why is None:
            return tasks[0]
        if why not in (None, told) and time.monotonic() > began + PATIENCE:
            operator.send("N", {"waiting": why})
            told = why
        if any(kind == "S" for kind, _ in operator.frames(0.2)):
            raise HungUp


def reason_to_wait(task):
    """Why a task has no container yet; None if it has one."""
    status = task["Status"]
    state, error = status["State"], status.get("Err")
    if state in ("running", "complete", "failed") and container_of(task):
        return None
    if state in ("complete", "failed", "rejected", "shutdown", "orphaned", "remove"):
        raise Refused(error or f"the task is {state}")
    if task["DesiredState"] not in ("ready", "running"):
        raise Refused("the task's machine was lost before the command began")
    return error or f"the task is {state}"


def attach(operator, request):
    """Passes the streams of a container that runs one command."""
    path = "/containers/" + request["container"]
    pipe, _shell = begin_with_pipe(path) if is_piped(request) else (None, None)
    if request["tty"] and code_of_container(path) is None:
        opened = open_stream("POST", f"{path}/attach?logs=1&stream=1&stdout=1&stderr=1&stdin={int(request['input'])}")
    else:
        # The log also has what the command wrote before this, and ends with the container.
        opened = open_stream("GET", path + "/logs?follow=1&stdout=1&stderr=1")
    operator.send("A", {})
    streams = Streams(operator, opened, request, lambda: code_of_container(path), 1 if request["tty"] else 10)
    streams.sink = pipe or streams.stream
    streams.resize = lambda size: resize(path, size)
    streams.signal = lambda name: signal_container(path, name)
    if request["tty"]:
        # A program that has drawn its prompt already draws it again for a new size.
        streams.resize({name: value + 1 for name, value in request["size"].items()})
        streams.resize(request["size"])
    try:
        code = streams.run()
    except HungUp:
        # The manager does this, too, but may be lost. The pipe stays open, or half an input would look whole.
        ask("POST", path + "/stop")
        raise
    problem = ask("GET", path + "/json")["State"].get("Error") if code else ""
    if problem:
        # The command could not start.
        operator.send("X", problem.encode() + b"\n")
    return operator.send("Z", {"code": code})


def code_of_container(path):
    """The exit code of a container, or None while it runs."""
    try:
        state = ask("GET", path + "/json")["State"]
        return None if state["Running"] else state["ExitCode"]
    except NotFound:
        return KILLED


def signal_container(path, name):
    try:
        ask("POST", path + "/kill", signal="SIG" + name)
    except Refused:
        # It has just ended.
        pass
