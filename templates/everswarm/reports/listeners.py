"""Prints which services have opened a TCP port on this machine. templates/README.md describes the lines.

Usage: listeners.py <socket of the engine>

It reads the kernel's table of sockets, so it needs nothing of any image, and no program gets a request.
"""

import contextlib

from everswarm.engine import Refused, read_engine
from everswarm.report import needs_engine, print_packed
from everswarm.sockets import listening_sockets

SERVICE_NAME = "com.docker.swarm.service.name"
MAX_CONTAINERS = 200
# Docker's name server listens at this address in each container.
NAME_SERVER = "127.0.0.11"


def is_listening(container_id: str) -> bool:
    """Raises OSError if the container has ended meanwhile."""
    process = read_engine(f"/containers/{container_id}/json", 5)["State"]["Pid"]
    if any(socket["address"] != NAME_SERVER for socket in listening_sockets(process)):
        return True
    # An ended process has no sockets either, so the ports count as closed only if its table can still be opened.
    with open(f"/proc/{process}/net/tcp", "rb"):
        return False


@needs_engine()
def main() -> None:
    found: dict[str, bool] = {}
    for container in read_engine("/containers/json", 5, filters={"label": [SERVICE_NAME]})[:MAX_CONTAINERS]:
        name = container["Labels"][SERVICE_NAME]
        with contextlib.suppress(Refused, FileNotFoundError, ProcessLookupError):
            found[name] = found.get(name, False) or is_listening(container["Id"])
    lines = [f"{name} {'open' if is_open else 'closed'}" for name, is_open in sorted(found.items())]
    print_packed("listeners", lines, MAX_CONTAINERS)
