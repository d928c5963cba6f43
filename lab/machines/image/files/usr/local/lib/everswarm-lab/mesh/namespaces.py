"""Enters the network namespaces of the engine."""

import contextlib
import ctypes
from collections.abc import Iterator

# setns(2)
CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


@contextlib.contextmanager
def inside(namespace: str) -> Iterator[None]:
    """Runs the block in another network namespace. A socket that the block opens stays in that namespace."""
    with open("/proc/self/ns/net", "rb") as own, open(namespace, "rb") as other:
        enter(other.fileno())
        try:
            yield
        finally:
            enter(own.fileno())


def enter(descriptor: int) -> None:
    if LIBC.setns(descriptor, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")
