"""Reads from the kernel where a container listens."""

import ipaddress
import sys
from typing import Any, Iterator

# The state of a listening socket in /proc/net/tcp.
LISTENING = "0A"


def listening_sockets(process: int) -> Iterator[dict[str, Any]]:
    """The TCP sockets that accept connections in the network of a process."""
    for table in ("tcp", "tcp6"):
        try:
            with open(f"/proc/{process}/net/{table}", encoding="ascii") as file:
                rows = [line.split() for line in file][1:]
        except OSError:
            # The process has just ended, or the kernel has no IPv6.
            continue
        for row in rows:
            if row[3] == LISTENING:
                address, port = row[1].split(":")
                yield {"address": address_of(address), "port": int(port, 16)}


def address_of(digits: str) -> str:
    """The kernel prints an address as numbers of four bytes, each in the processor's own order."""
    packed = b"".join(int(digits[at:at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(digits), 8))
    address = ipaddress.ip_address(packed)
    return str(getattr(address, "ipv4_mapped", None) or address)
