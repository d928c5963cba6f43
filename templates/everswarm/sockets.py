"""Reads the TCP sockets of a container or of the machine from the kernel."""

import ipaddress
import sys
from typing import Any, Iterator, NamedTuple, Union

# The states of sockets in /proc/net/tcp.
ESTABLISHED, LISTENING = "01", "0A"


class Connection(NamedTuple):
    port: int
    remote_address: str
    remote_port: int
    # How often Linux has sent the same data again without an answer.
    resends: int


def read_rows(process: Union[int, str], state: str) -> Iterator[list[str]]:
    """The TCP sockets with a state in the network of a process."""
    for table in ("tcp", "tcp6"):
        try:
            with open(f"/proc/{process}/net/{table}", encoding="ascii") as file:
                rows = [line.split() for line in file][1:]
        except OSError:
            # The process has just ended, or the kernel has no IPv6.
            continue
        yield from (row for row in rows if row[3] == state)


def listening_sockets(process: int) -> Iterator[dict[str, Any]]:
    for row in read_rows(process, LISTENING):
        address, port = parse_end(row[1])
        yield {"address": address, "port": port}


def list_own_connections() -> Iterator[Connection]:
    for row in read_rows("thread-self", ESTABLISHED):
        yield Connection(parse_end(row[1])[1], *parse_end(row[2]), resends=int(row[6], 16))


def parse_end(text: str) -> tuple[str, int]:
    address, port = text.split(":")
    return address_of(address), int(port, 16)


def address_of(digits: str) -> str:
    """The kernel prints an address as numbers of four bytes, each in the processor's own order."""
    packed = b"".join(int(digits[at:at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(digits), 8))
    address = ipaddress.ip_address(packed)
    return str(getattr(address, "ipv4_mapped", None) or address)
