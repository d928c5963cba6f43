"""Sockets and commands in the network namespaces of containers."""

import contextlib
import ctypes
import json
import socket
import subprocess
import sys
from typing import Any, BinaryIO, Iterator

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


def run_in(namespace: str, *words: str) -> Any:
    """Returns the JSON that a command prints in another network namespace."""
    ended = subprocess.run(["nsenter", "--net=" + namespace, *words], capture_output=True, check=True, timeout=5)
    return json.loads(ended.stdout or "[]")


@contextlib.contextmanager
def network_namespace(other: BinaryIO) -> Iterator[None]:
    """Moves the calling thread into another network namespace, and back. The other threads stay where they are."""
    with open("/proc/thread-self/ns/net", "rb") as own:
        if LIBC.setns(other.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        try:
            yield
        finally:
            if LIBC.setns(own.fileno(), CLONE_NEWNET) != 0:
                sys.exit("this process can't return to its network namespace")


def socket_in(namespace: str, kind: socket.SocketKind = socket.SOCK_DGRAM) -> socket.socket:
    """Returns a socket of another network namespace. The socket stays there, this process doesn't."""
    with open(namespace, "rb") as other, network_namespace(other):
        return socket.socket(socket.AF_INET, kind)
