"""Holds back the start of a container until the virtual addresses that its engine knows have their rules.

With IPVS, the engine sets up a virtual address before it publishes the service's name, so a program's first connection
works. Source: `addServiceBinding` in libnetwork/service_common.go of moby/moby
The lab's `runc` runs this file, which connects to the mesh and waits until the mesh closes the connection.
"""

import contextlib
import socket

# An abstract address belongs to the machine's network namespace, and leaves no file behind.
ADDRESS = "\0everswarm-lab-mesh"
TIMEOUT_SECONDS = 30


def listen_for_starts() -> socket.socket:
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(ADDRESS)
    listener.listen()
    listener.setblocking(False)
    return listener


def accept_starts(listener: socket.socket) -> list[socket.socket]:
    """Returns a connection for each container that is waiting now."""
    starts = []
    with contextlib.suppress(BlockingIOError):
        while True:
            starts.append(listener.accept()[0])
    return starts


def wait_for_rules() -> None:
    # The container also starts without the mesh, which doesn't run yet while the engine restores its containers.
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as mesh:
        mesh.settimeout(TIMEOUT_SECONDS)
        mesh.connect(ADDRESS)
        mesh.recv(1)


if __name__ == "__main__":
    wait_for_rules()
