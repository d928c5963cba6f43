"""Runs a command in a running container."""

import difflib
import os
import signal
import time

from everswarm.terminal.calls import NotFound, Refused, ask, exists, open_stream
from everswarm.terminal.connection import HungUp
from everswarm.terminal.removal import remove_left_over
from everswarm.terminal.streams import Streams

# The exit code of a command that was killed, as shells report it.
KILLED = 137
# How long a command has to end after each signal, in seconds.
TIME_TO_END = 3
# More than the engine and the pipes before it hold of a command's output, in bytes.
HELD = 4 * 2**20


def service_named(name):
    """The service with this name. The name of its stack may be missing."""
    services = {service["Spec"]["Name"]: service for service in ask("GET", "/services")}
    if name in services:
        return services[name]
    full = [one for one, service in services.items() if stack_of(service) and one == f"{stack_of(service)}_{name}"]
    if len(full) == 1:
        return services[full[0]]
    if full:
        raise Refused(f"several services are called {name}. Choose one: {', '.join(sorted(full))}")
    known = ", ".join(difflib.get_close_matches(name, services, 3, 0.4) or sorted(services)[:5]) or "none"
    raise Refused(f"there is no service {name}. There is: {known}")


def stack_of(service):
    return (service["Spec"].get("Labels") or {}).get("com.docker.stack.namespace")


def container_of(task):
    return (task["Status"].get("ContainerStatus") or {}).get("ContainerID")


def machine_of(task):
    return ask("GET", "/nodes/" + task["NodeID"])["Description"]["Hostname"]


def running_task(request):
    """The task that the operator means: the first one, or that with this number, machine, address or beginning of its id."""
    service = service_named(request["service"])
    name = service["Spec"]["Name"]
    tasks = ask("GET", "/tasks", filters={"service": [service["ID"]]})
    tasks.sort(key=lambda task: (task.get("Slot", 0), task["CreatedAt"]))
    running = [
        task for task in tasks
        if task["DesiredState"] == "running" and task["Status"]["State"] == "running" and container_of(task)
    ]
    if not running:
        last = max(tasks, key=lambda task: task["CreatedAt"], default={"Status": {}})["Status"]
        raise Refused(f"no task of {name} runs: {last.get('Err') or last.get('Message') or 'it has no task'}")
    wanted = request.get("task")
    if not wanted:
        return running[0]
    nodes = {node["ID"]: node for node in ask("GET", "/nodes")}
    places = {task["ID"]: places_of(task, nodes.get(task["NodeID"], {})) for task in running}
    chosen = [task for task in running if wanted in places[task["ID"]]]
    chosen = chosen or [task for task in running if task["ID"].startswith(wanted)]
    if not chosen:
        known = ", ".join(place[0] for place in places.values())
        raise Refused(f"{name} has no running task {wanted}. Running: {known}")
    return chosen[0]


def places_of(task, node):
    """What names a task. Those of global services have no numbers."""
    number = [str(task["Slot"])] if task.get("Slot") else []
    return [*number, node.get("Description", {}).get("Hostname", ""), node.get("Status", {}).get("Addr", "")]


def execute(operator, request):
    """Runs a command in a container. If that is on another machine, says where."""
    container = request.get("container")
    if container is None:
        operator.afterwards.append(remove_left_over)
        task = running_task(request)
        container = container_of(task)
        if not exists(f"/containers/{container}/json"):
            return operator.send("P", {"machine": machine_of(task), "container": container})
    made = ask("POST", f"/containers/{container}/exec", {
        "AttachStdin": request["input"], "AttachStdout": True, "AttachStderr": True, "Tty": request["tty"],
        "Cmd": request["command"], "Env": request["env"], "User": request["user"], "WorkingDir": request["directory"],
    })
    path = f"/exec/{made['Id']}"
    opened = open_stream("POST", path + "/start", {"Detach": False, "Tty": request["tty"]})
    operator.send("A", {})
    streams = Streams(operator, opened, request, lambda: code_of_command(path, container))
    streams.resize = lambda size: resize(path, size)
    streams.signal = lambda name: signal_command(path, name)
    streams.most_ahead = LastOutput(path).most_ahead
    try:
        if request["tty"]:
            streams.resize(request["size"])
        code = streams.run()
    except HungUp:
        end_command(path)
        raise
    return operator.send("Z", {"code": code})


class LastOutput:
    """Two seconds after a command has ended, the engine drops the output that still waits in its pipes, without an error.

    So the machine must notice the end, and read the rest at once. It watches the process, because the engine answers no
    question about the command during these seconds.
    Source: `ProcessEvent` in daemon/monitor.go of https://github.com/moby/moby
    """

    def __init__(self, path):
        self.path, self.process, self.next_question = path, 0, 0

    def most_ahead(self):
        if time.monotonic() < self.next_question:
            return HELD
        try:
            self.process = self.process or ask("GET", self.path + "/json", timeout=0.5)["Pid"]
        except Refused:
            # The command may have ended. If the engine is only busy, the other half remains for the real end.
            # More questions without an answer would use up the two seconds.
            self.next_question = time.monotonic() + 3
            return HELD
        return 0 if os.path.exists(f"/proc/{self.process}") else 2 * HELD


def code_of_command(path, container):
    """The exit code of a command, or None while it runs. The end of its container kills it."""
    try:
        state = ask("GET", path + "/json")
        if not state["Running"] and state["ExitCode"] is not None:
            return state["ExitCode"]
        return None if ask("GET", f"/containers/{container}/json")["State"]["Running"] else KILLED
    except NotFound:
        return KILLED


def resize(path, size):
    try:
        ask("POST", path + "/resize", h=str(size["rows"]), w=str(size["columns"]))
    except Refused:
        # The command has just ended.
        pass


def signal_group(process, name):
    """Sends a signal to a command and what it started, as a terminal does. Each command has a process group of its own."""
    if process > 1:
        try:
            os.killpg(process, signal.Signals["SIG" + name])
        except (ProcessLookupError, PermissionError, KeyError):
            pass


def signal_command(path, name):
    """Returns whether the command still ran. After its end, its number may belong to another process."""
    state = ask("GET", path + "/json")
    if state["Running"]:
        signal_group(state["Pid"], name)
    return state["Running"]


def end_command(path):
    """Ends a command whose operator is gone, as SSH does. Docker would leave it running."""
    for name in ("HUP", "TERM", "KILL"):
        if not signal_command(path, name):
            return
        deadline = time.monotonic() + TIME_TO_END
        while time.monotonic() < deadline and ask("GET", path + "/json")["Running"]:
            time.sleep(0.1)
