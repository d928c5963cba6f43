"""The steps that run on a task's own machine, which alone can prove that Docker has not registered the task.

Docker registers a task when the task passes its first health check. If the Swarm gets a new leader before that, Docker
stops waiting and calls the task running, but never registers it (moby/moby#35508). Decision 111 explains which of those
tasks may restart.
"""

import contextlib
import ipaddress
import socket
import time

from everswarm.engine import ask_engine, message_of, read_engine, with_query
from everswarm.network.names import resolve
from everswarm.resources.container_data import written_files
from everswarm.resources.containers import load_json, save_json
from everswarm.resources.isolation import isolate
from everswarm.session.look import unnamed_volumes
from everswarm.sockets import listening_sockets
from everswarm.swarm import Json, seconds
from everswarm.time_limit import time_limit

# An older task may have worked for long without getting requests, and a restart could lose that work.
MAX_AGE_SECONDS = 3600
# The controller waits twelve seconds for the answer. The next check continues with the other tasks.
SEARCH_SECONDS = 6
REQUEST_SECONDS = 2
# A service with a disk publishes one of these UDP ports as a lock (lib/services/swarm/specs/lock-port.ts).
LOCK_PORTS = range(62000, 65001)


def is_recent(timestamp: str) -> bool:
    return time.time() - seconds(timestamp) < MAX_AGE_SECONDS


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


def judge_container(container_id: str, previous: str) -> str:
    """Returns a verdict that templates/README.md lists.

    One look is proof enough, because Docker registers a task before a manager lists that task as running.
    """
    container = read_engine(f"/containers/{container_id}/json", REQUEST_SECONDS)
    endpoints = [one for one in container["NetworkSettings"]["Networks"].values() if one["IPAddress"]]
    health = (container["State"].get("Health") or {}).get("Status", "none")
    if not endpoints or health == "none":
        return "registered"
    if health != "healthy":
        return "starting" if health == "starting" else "unknown"
    if is_in_dns(container, endpoints):
        return "registered"
    if not needs_registration(container):
        return "unneeded"
    # Some engines read a network's list without a lock, so they are asked last, and only until there is proof.
    is_proven = previous in ("unregistered", "old", "has-data")
    if not is_proven and not any(map(is_missing_from_network, endpoints)):
        return "registered"
    if may_lose_data(container):
        return "has-data"
    return "unregistered" if is_recent(container["State"]["StartedAt"]) else "old"


def check_tasks(task_ids: list[str], file: str) -> list[Json]:
    """Judges those of the tasks that run on this machine, and notes the verdicts in the file."""
    earlier = load_json(file, {})
    notes: Json = {}
    for container in read_engine("/containers/json", REQUEST_SECONDS):
        task_id = (container["Labels"] or {}).get("com.docker.swarm.task.id")
        if task_id in task_ids:
            notes[task_id] = earlier.get(task_id, {"container": container["Id"], "verdict": "unknown", "triedAt": 0})
    verdicts = {task_id: "registered" for task_id, note in notes.items() if note["verdict"] == "registered"}
    with time_limit(SEARCH_SECONDS):
        # The tasks take turns, so that a task with a hanging disk can't use up the time of every check.
        for task_id in sorted(notes.keys() - verdicts.keys(), key=lambda one: float(notes[one]["triedAt"])):
            note = notes[task_id]
            note["triedAt"] = time.time()
            with isolate("check that a task is registered"):
                verdicts[task_id] = note["verdict"] = judge_container(note["container"], note["verdict"])
    save_json(file, notes)
    return [{"id": task_id, "verdict": verdict} for task_id, verdict in verdicts.items() if verdict != "unknown"]


def stop_tasks(grace_by_task: dict[str, str], file: str) -> list[Json]:
    """Stops those of the tasks that the last check has found, so that Swarm replaces them. Returns the refusals."""
    notes, refusals = load_json(file, {}), []
    for task_id, note in notes.items():
        # Many servers take a second signal as the order to end at once.
        if task_id not in grace_by_task or note["verdict"] != "unregistered" or note.get("isStopping"):
            continue
        path = with_query(f"/containers/{note['container']}/stop", t=grace_by_task[task_id])
        # The grace period can outlast this command, and the engine finishes the stop without its client.
        with contextlib.suppress(socket.timeout):
            answer = ask_engine("POST", path, seconds=1)
            if answer.status >= 500:
                refusals.append({"id": task_id, "reason": message_of(answer.body)})
                continue
        note["isStopping"] = True
        save_json(file, notes)
    return refusals
