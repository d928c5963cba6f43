"""Prints which services have opened a TCP port on this machine. templates/README.md describes the lines.

Usage: listeners.py <socket of the engine>

It reads the kernel's table of sockets, so it needs nothing of any image, and no program gets a request.
"""

import contextlib

from everswarm.engine import Refused, read_engine
from everswarm.report import needs_engine, print_packed

SERVICE_NAME = "com.docker.swarm.service.name"
MAX_CONTAINERS = 200
# The state of a listening socket. Source: Linux, include/net/tcp_states.h
LISTEN = "0A"
# 127.0.0.11 as the kernel writes it. Docker's name server listens there in each container.
NAME_SERVER = "0B00007F:"


def has_listener(table: str) -> bool:
    """Takes the text of /proc/net/tcp or /proc/net/tcp6."""
    sockets = [line.split() for line in table.splitlines()[1:]]
    return any(fields[3] == LISTEN and not fields[1].startswith(NAME_SERVER) for fields in sockets)


def is_listening(container_id: str) -> bool:
    """Raises OSError if the container has ended meanwhile."""
    process = read_engine(f"/containers/{container_id}/json", 5)["State"]["Pid"]
    with open(f"/proc/{process}/net/tcp", encoding="ascii") as table:
        if has_listener(table.read()):
            return True
    # A kernel without IPv6 lacks this table.
    with contextlib.suppress(FileNotFoundError), open(f"/proc/{process}/net/tcp6", encoding="ascii") as table:
        return has_listener(table.read())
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
