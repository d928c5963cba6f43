"""Forgets the connections to tasks that have vanished, as IPVS does with Docker's setting `expire_nodest_conn`.

Nobody is told. A client that only waits keeps waiting, and a client's next packet gets a reset.
The machines have no `conntrack` program, so this file speaks netlink. Source: linux/netfilter/nfnetlink_conntrack.h
"""

import contextlib
import os
import socket
import struct
from collections.abc import Iterator

from namespaces import inside

NETLINK_NETFILTER = 12
NLMSG_ERROR, NLMSG_DONE = 2, 3
NLM_F_REQUEST, NLM_F_ACK, NLM_F_DUMP = 0x1, 0x4, 0x300
NLA_F_NESTED = 0x8000
CT_GET, CT_DELETE = 0x101, 0x102
CTA_TUPLE_ORIG, CTA_TUPLE_REPLY = 1, 2
CTA_TUPLE_IP = 1
CTA_IP_V4_SRC = 1

# Length, type, flags, sequence number and sender.
MESSAGE = struct.Struct("=IHHII")
# Length and type.
ATTRIBUTE = struct.Struct("=HH")
IPV4 = struct.pack("B3x", socket.AF_INET)


def forget_connections(namespace: str, task_addresses: set[str]) -> None:
    if not task_addresses:
        return
    with inside(namespace), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as kernel:
        for connection in map(parse_attributes, request(kernel, CT_GET, NLM_F_DUMP)):
            if source_of(connection[CTA_TUPLE_REPLY]) not in task_addresses:
                continue
            original = connection[CTA_TUPLE_ORIG]
            header = ATTRIBUTE.pack(ATTRIBUTE.size + len(original), CTA_TUPLE_ORIG | NLA_F_NESTED)
            # The connection may have expired since it was listed.
            with contextlib.suppress(FileNotFoundError):
                request(kernel, CT_DELETE, NLM_F_ACK, header + original)


def source_of(direction: bytes) -> str:
    addresses = parse_attributes(parse_attributes(direction)[CTA_TUPLE_IP])
    return socket.inet_ntoa(addresses[CTA_IP_V4_SRC])


def request(kernel: socket.socket, command: int, flags: int, attributes: bytes = b"") -> list[bytes]:
    """Returns the attributes of each answer. Raises OSError if the kernel refuses the request."""
    body = IPV4 + attributes
    kernel.send(MESSAGE.pack(MESSAGE.size + len(body), command, NLM_F_REQUEST | flags, 0, 0) + body)
    answers: list[bytes] = []
    while True:
        for kind, payload in split(kernel.recv(1 << 16), MESSAGE):
            if kind in (NLMSG_ERROR, NLMSG_DONE):
                code = -struct.unpack_from("=i", payload)[0]
                if code != 0:
                    raise OSError(code, os.strerror(code))
                return answers
            answers.append(payload[len(IPV4):])


def parse_attributes(data: bytes) -> dict[int, bytes]:
    return {kind & ~NLA_F_NESTED: payload for kind, payload in split(data, ATTRIBUTE)}


def split(data: bytes, header: struct.Struct) -> Iterator[tuple[int, bytes]]:
    """Yields the type and the payload of each message or attribute. Both are padded to four bytes."""
    at = 0
    while at < len(data):
        length, kind = header.unpack_from(data, at)[:2]
        yield kind, data[at + header.size:at + length]
        at += (length + 3) & ~3
