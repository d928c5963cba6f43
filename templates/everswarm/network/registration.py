"""Finds and restarts the tasks that Docker has left out of its DNS and its load balancing.

Docker registers a task when the task passes its first health check. If the Swarm gets a new leader before that, Docker
stops waiting and calls the task running, but never registers it (moby/moby#35508). Decision 111 explains which of those
tasks may restart.
"""

import contextlib
import ipaddress
import signal
import socket
import time
from typing import Iterator

from everswarm.engine import Refused, ask_engine, message_of, read_engine, with_query
from everswarm.network.names import pack, read_services_and_wanted_tasks, resolve, unpack
from everswarm.resources.container_data import written_files
from everswarm.resources.containers import load_json, save_json
from everswarm.resources.isolation import isolate
from everswarm.restarts import always_restarts, is_meant_to_end, may_stay_stopped
from everswarm.session.look import unnamed_volumes
from everswarm.sockets import listening_sockets
from everswarm.swarm import Json, seconds

# An older task may have worked for long without getting requests, and a restart could lose that work.
MAX_AGE_SECONDS = 3600
# The list shares the 24,000 characters of a command's output with the names to look up.
MAX_TASKS = 200
# The controller waits ten seconds for the whole check of the network. The next check continues with the other tasks.
SEARCH_SECONDS = 4
REQUEST_SECONDS = 2
DEFAULT_GRACE_NANOSECONDS = 10 * 10**9
# A service with a disk publishes one of these UDP ports as a lock (lib/services/swarm/specs/lock-port.ts).
LOCK_PORTS = range(62000, 65001)


class OutOfTime(BaseException):
    """Derives from `BaseException`, so that the handlers for a failed request don't catch it."""


@contextlib.contextmanager
def time_limit(limit: int) -> Iterator[None]:
    """Leaves the block after so many seconds, whatever it waits for."""
    def interrupt(*_: object) -> None:
        raise OutOfTime()

    signal.signal(signal.SIGALRM, interrupt)
    with contextlib.suppress(OutOfTime):
        signal.alarm(limit)
        try:
            yield
        finally:
            signal.alarm(0)


def is_recent(timestamp: str) -> bool:
    return time.time() - seconds(timestamp) < MAX_AGE_SECONDS


def is_settled(service: Json) -> bool:
    """During an update, Swarm would take a stopped task for a failure of the new version."""
    return (service.get("UpdateStatus") or {}).get("State") in (None, "completed", "rollback_completed")


def is_restartable(task: Json) -> bool:
    is_running = task["Status"]["State"] == "running" and is_recent(task["Status"]["Timestamp"])
    return is_running and always_restarts(task) and not may_stay_stopped(task["Spec"])


def grace_seconds_of(task: Json) -> int:
    return int(task["Spec"]["ContainerSpec"].get("StopGracePeriod", DEFAULT_GRACE_NANOSECONDS) // 10**9)


@isolate("list the tasks that may restart")
def print_restartable() -> None:
    """Runs on a manager, because other machines know neither a task's restart policy nor its grace period."""
    services, wanted = read_services_and_wanted_tasks()
    service_ids = {one["ID"] for one in services if is_settled(one) and not is_meant_to_end(one)}
    tasks = [one for one in wanted if one.get("ServiceID") in service_ids and is_restartable(one)]
    newest = sorted(tasks, key=lambda task: str(task["CreatedAt"]))[-MAX_TASKS:]
    if newest:
        print("restartable", pack({task["ID"]: grace_seconds_of(task) for task in newest}))


def is_in_dns(container: Json, endpoints: list[Json]) -> bool:
    """Compares the addresses, because Docker passes an unknown name on to a server that may answer for any name."""
    with contextlib.suppress(OSError):
        addresses = resolve(container["Id"], container["Name"].lstrip("/"))
        return any(endpoint["IPAddress"] in addresses for endpoint in endpoints)
    return False


def is_missing_from_network(endpoint: Json) -> bool:
    """DNS is no proof, because it may be slow, and has no names of stopping tasks or on the ingress network."""
    network = read_engine(f"/networks/{endpoint['NetworkID']}", REQUEST_SECONDS, verbose="true")
    services = (network.get("Services") or {}).values()
    registered = {task["EndpointID"] for service in services for task in service["Tasks"]}
    # Only an overlay network that this machine has joined has peers, and so a list that means something.
    return bool(network.get("Peers")) and endpoint["EndpointID"] not in registered


def needs_registration(container: Json) -> bool:
    """Whether the task is a server that nobody reaches in another way. A database opens no port while it imports."""
    sockets = listening_sockets(container["State"]["Pid"])
    ports = {f"{one['port']}/tcp" for one in sockets if not ipaddress.ip_address(one["address"]).is_loopback}
    host_ports = container["HostConfig"].get("PortBindings") or {}
    serves_udp = any(int(port.split("/")[0]) not in LOCK_PORTS for port in host_ports if port.endswith("/udp"))
    return bool(ports) and ports.isdisjoint(host_ports) and not serves_udp


def may_lose_data(container: Json) -> bool:
    """Whether the task may have data outside its named volumes. A worker writes data even if no request reaches it."""
    files = written_files(container)
    volumes = tuple(mount["Destination"] + "/" for mount in unnamed_volumes(container, []))
    return files is None or any(one["isDatabase"] or one["file"].startswith(volumes) for one in files)


def judge_container(container_id: str) -> str:
    """Returns `unregistered`, `done` if the container must not restart, or `unknown` if that may change."""
    container = read_engine(f"/containers/{container_id}/json", REQUEST_SECONDS)
    endpoints = [one for one in container["NetworkSettings"]["Networks"].values() if one["IPAddress"]]
    if not endpoints or not is_recent(container["State"]["StartedAt"]):
        return "done"
    if not needs_registration(container):
        return "unknown"
    # DNS comes first, because some engines read a network's list without a lock, and so should rarely be asked.
    is_missing = not is_in_dns(container, endpoints) and any(map(is_missing_from_network, endpoints))
    return "unregistered" if is_missing and not may_lose_data(container) else "done"


@isolate("look for unregistered tasks")
def print_unregistered(restartable: str, file: str) -> None:
    """Counts this machine's unregistered tasks, and notes them in the file for `stop_unregistered`.

    One look is enough, because Docker registers a task before a manager lists that task as running.
    """
    earlier = load_json(file, {})
    # If this check fails, no repair may act on the earlier verdicts.
    save_json(file, {})
    grace_by_task = unpack(restartable)
    if not grace_by_task:
        return
    notes: Json = {}
    for container in read_engine("/containers/json", REQUEST_SECONDS, filters={"health": ["healthy"]}):
        task_id = container["Labels"].get("com.docker.swarm.task.id")
        if task_id in grace_by_task:
            is_done = earlier.get(container["Id"], {}).get("verdict") == "done"
            notes[container["Id"]] = {"verdict": "done" if is_done else "unknown", "grace": grace_by_task[task_id]}
    with time_limit(SEARCH_SECONDS):
        for container_id, note in notes.items():
            if note["verdict"] == "unknown":
                with isolate("check that a task is registered"):
                    note["verdict"] = judge_container(container_id)
    save_json(file, notes)
    count = sum(note["verdict"] == "unregistered" for note in notes.values())
    if count > 0:
        print("unregistered", count)


def stop_unregistered(file: str) -> None:
    """Stops the containers that the last check has found, so that Swarm replaces their tasks."""
    notes, refusals = load_json(file, {}), []
    for container_id, note in notes.items():
        if note["verdict"] != "unregistered":
            continue
        path = with_query(f"/containers/{container_id}/stop", t=note["grace"])
        # The grace period can outlast this command, and the engine finishes the stop without its client.
        with contextlib.suppress(socket.timeout):
            answer = ask_engine("POST", path, seconds=1)
            if answer.status >= 500:
                refusals.append(message_of(answer.body))
                continue
        note["verdict"] = "done"
        save_json(file, notes)
        print(f"stopped the unregistered container {container_id[:12]}")
    if refusals:
        raise Refused("; ".join(refusals))
