"""Sockets and commands in the network namespaces of containers."""

import ctypes
import json
import socket
import subprocess
import sys
from typing import Any

CLONE_NEWNET = 0x40000000


def run_in(namespace: str, *words: str) -> Any:
    """Returns the JSON that a command prints in another network namespace."""
    ended = subprocess.run(["nsenter", "--net=" + namespace, *words], capture_output=True, check=True, timeout=5)
    return json.loads(ended.stdout or "[]")


def socket_in(namespace: str, kind: socket.SocketKind = socket.SOCK_DGRAM) -> socket.socket:
    """Returns a socket of another network namespace. The socket stays there, this process doesn't."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/self/ns/net", "rb") as own, open(namespace, "rb") as other:
        if libc.setns(other.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        try:
            return socket.socket(socket.AF_INET, kind)
        finally:
            if libc.setns(own.fileno(), CLONE_NEWNET) != 0:
                sys.exit("this process can't return to its network namespace")
