"""Passes TCP connections from the operator's computer to the ports of a container."""

import ctypes
import errno
import os
import selectors
import socket
from typing import Any, Optional

from everswarm.sockets import listening_sockets
from everswarm.terminal.calls import Refused, ask, exists
from everswarm.terminal.connection import Operator
from everswarm.terminal.execute import container_of, machine_of, running_task
from everswarm.terminal.streams import MOST_TOGETHER, WINDOW, watch

# Source: include/uapi/linux/sched.h. Python 3.9 has no `os.setns`.
CLONE_NEWNET = 0x40000000
# Where a program answers that listens on every address. Before Docker 26, a container without IPv6 has no ::1
# (github.com/moby/moby/issues/32433). Programs in Go and Node.js listen on :: there, too, and answer over IPv4.
LOOPBACKS_OF = {"0.0.0.0": ["127.0.0.1"], "::": ["::1", "127.0.0.1"]}


def forward(operator: Operator, request: dict[str, Any]) -> None:
    """Serves connections until the container ends. If that is on another machine, says where."""
    container = request.get("container")
    if container is None:
        task = running_task(request)
        container = container_of(task)
        if not exists(f"/containers/{container}/json"):
            operator.send("P", {"machine": machine_of(task), "container": container})
            return
    process = ask("GET", f"/containers/{container}/json")["State"]["Pid"]
    enter_network_of(process)
    operator.send("A", {})
    Tunnel(operator, process).run()
    raise Refused("its task has ended")


def enter_network_of(process: int) -> None:
    """The terminal and the engine's socket belong to no network, so they keep working."""
    try:
        with open(f"/proc/{process}/ns/net", "rb") as network:
            if os.path.samestat(os.fstat(network.fileno()), os.stat("/proc/self/ns/net")):
                return
            if ctypes.CDLL(None, use_errno=True).setns(network.fileno(), CLONE_NEWNET) != 0:
                raise Refused(f"can't enter the container's network: {os.strerror(ctypes.get_errno())}")
    except FileNotFoundError as error:
        raise Refused("its task has ended") from error


def connect_to(process: int, port: int) -> socket.socket:
    """Begins to connect. A program may listen on one address only, so this asks the kernel where."""
    listens = list(listening_sockets(process))
    address = next((one["address"] for one in listens if one["port"] == port), None)
    if address is None:
        # Docker's DNS server listens in each container, at 127.0.0.11.
        others = sorted({one["port"] for one in listens if one["address"] != "127.0.0.11"})
        known = ", ".join(str(one) for one in others[:10]) or "no port"
        raise ConnectionRefusedError(0, f"nothing listens there. The task listens on {known}")
    for host in LOOPBACKS_OF.get(address, [address]):
        stream = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
        stream.setblocking(False)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        code = stream.connect_ex((host, port))
        if code in (0, errno.EINPROGRESS):
            return stream
        stream.close()
    raise OSError(code, os.strerror(code))


class Forwarded:
    """One connection. Each direction ends by itself."""

    def __init__(self, stream: socket.socket) -> None:
        self.stream = stream
        self.input = b""
        self.room: int = WINDOW
        self.gets_input = self.is_writing = self.is_reading = True

    def events(self) -> int:
        reads = self.is_reading and self.room > 0
        writes = self.is_writing and (bool(self.input) or not self.gets_input)
        return (selectors.EVENT_READ if reads else 0) | (selectors.EVENT_WRITE if writes else 0)

    def write(self) -> int:
        """Returns how many bytes have left."""
        sent = len(self.input)
        try:
            if self.input:
                sent = self.stream.send(self.input)
            else:
                self.is_writing = False
                self.stream.shutdown(socket.SHUT_WR)
        except BlockingIOError:
            return 0
        except OSError:
            # The program no longer reads, but its answer may still wait.
            pass
        self.input = self.input[sent:]
        return sent

    def read(self) -> Optional[bytes]:
        """Returns None if nothing has come yet, and no bytes at the end."""
        try:
            data = self.stream.recv(MOST_TOGETHER)
        except BlockingIOError:
            return None
        self.room -= len(data)
        self.is_reading = bool(data)
        return data


class Tunnel:
    """The content of each frame begins with the four bytes that name its connection."""

    def __init__(self, operator: Operator, process: int) -> None:
        self.operator, self.process = operator, process
        self.connections: dict[bytes, Forwarded] = {}
        self.selector = selectors.DefaultSelector()
        self.selector.register(0, selectors.EVENT_READ)

    def run(self) -> None:
        """Returns when the container has ended, and nothing more comes from it."""
        while True:
            names = {one.stream.fileno(): name for name, one in self.connections.items()}
            for one in self.connections.values():
                watch(self.selector, one.stream, one.events())
            events = self.selector.select(0 if self.operator.has_more() else 1)
            for key, ready in events:
                if key.fd in names:
                    self.serve(names[key.fd], ready)
            is_reading = any(one.is_reading for one in self.connections.values())
            if not is_reading and not os.path.exists(f"/proc/{self.process}"):
                return
            for kind, content in self.operator.frames():
                self.hear(kind, content[:4], content[4:])

    def serve(self, name: bytes, ready: int) -> None:
        one = self.connections[name]
        sent = one.write() if ready & selectors.EVENT_WRITE else 0
        if sent:
            self.operator.send("C", name + str(sent).encode())
        try:
            data = one.read() if ready & selectors.EVENT_READ else None
        except OSError:
            self.operator.send("K", name)
            self.close(name)
            return
        if data is not None:
            self.operator.send("O" if data else "E", name + data)
        if not one.is_reading and not one.is_writing:
            self.close(name)

    def hear(self, kind: str, name: bytes, content: bytes) -> None:
        one = self.connections.get(name)
        if kind == "B":
            self.begin(name, int(content))
        elif one is None:
            return
        elif kind == "I":
            one.input += content
        elif kind == "E":
            one.gets_input = False
        elif kind == "C":
            one.room += int(content)
        elif kind == "K":
            self.close(name)

    def begin(self, name: bytes, port: int) -> None:
        try:
            self.connections[name] = Forwarded(connect_to(self.process, port))
        except OSError as error:
            self.operator.send("K", name + str(error.strerror).encode())

    def close(self, name: bytes) -> None:
        stream = self.connections.pop(name).stream
        watch(self.selector, stream, 0)
        stream.close()
