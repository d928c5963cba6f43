"""Reads which services the engine knows on its overlay networks, and where their tasks are."""

import http.client
import json
import os
import re
import socket
import struct
from typing import NamedTuple

from namespaces import inside

NAMESPACES = "/run/docker/netns"
RESOLVER = ("127.0.0.11", 53)
RESOLVER_SECONDS = 2


class Service(NamedTuple):
    virtual_address: str
    # Pairs: the port of the tasks, and the published one.
    ports: tuple
    # The addresses of the tasks that get new connections.
    tasks: tuple
    # The name and address of each task that keeps its connections. A task that is shutting down does.
    endpoints: frozenset


class Engine(http.client.HTTPConnection):
    """The engine's API on its socket."""

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect("/run/docker.sock")

    def read(self, path):
        """Returns the JSON. Raises OSError or http.client.HTTPException."""
        self.request("GET", path)
        response = self.getresponse()
        text = response.read()
        if response.status != 200:
            raise http.client.HTTPException(f"{path}: {response.status} {text[:200]}")
        return json.loads(text)


def networks(engine, known):
    """Returns the overlay networks on this machine, the ingress network last. Keeps those that are known."""
    overlay = "%7B%22driver%22%3A%5B%22overlay%22%5D%7D"
    found = {}
    for one in sorted(engine.read(f"/networks?filters={overlay}"), key=lambda one: one["Ingress"]):
        path = f"{NAMESPACES}/{'ingress_sbox' if one['Ingress'] else 'lb_' + one['Id'][:9]}"
        # When a network's last task leaves, the engine unmounts the namespace, but keeps its file for up to a minute.
        if os.path.ismount(path):
            # The engine may have made the namespace again.
            key = one["Id"], os.stat(path).st_ino
            found[key] = known.get(key) or Network(one["Id"], one["Ingress"], path)
    return found


class Network:
    """An overlay network on this machine, with the namespace in which the engine would use IPVS."""

    def __init__(self, identity, is_ingress, path):
        self.id = identity
        self.is_ingress = is_ingress
        self.path = path
        self.resolver = socket_in(self.path)
        self.peers = []

    def services(self, engine, stopping, heard):
        """Returns the services with a virtual address, without tasks that are shutting down.

        The engine's list has these tasks, too, but its resolver leaves them out. It knows no names on the ingress
        network. So `stopping` has the names of these tasks from the other networks, which must come first. `heard` has
        those that any machine has named in the last seconds, because other networks may forget them earlier.
        """
        details = engine.read(f"/networks/{self.id}?verbose=true")
        services = details.get("Services") or {}
        self.peers = [peer["IP"] for peer in details.get("Peers") or []]
        found = []
        for name, one in sorted(services.items()):
            if name == "" or one["VIP"] in ("", "<nil>"):
                continue
            if not self.is_ingress:
                working = self.resolve(f"tasks.{name}")
                for task in one["Tasks"]:
                    (stopping.discard if task["EndpointIP"] in working else stopping.add)(task["Name"])
            left = [task for task in one["Tasks"] if task["Name"] not in stopping]
            if self.is_ingress:
                # Another machine's message can come before the engine's news of the task that takes over. And the
                # resolver of a network that a machine is leaving knows no task at all.
                left = [task for task in left if task["Name"] not in heard] or left or one["Tasks"]
            tasks = sorted(task["EndpointIP"] for task in left)
            # Each is "Target: 80, Publish: 8080".
            ports = sorted({tuple(map(int, re.findall(r"\d+", port))) for port in one["Ports"] or []})
            endpoints = frozenset((task["Name"], task["EndpointIP"]) for task in one["Tasks"])
            found.append(Service(one["VIP"], tuple(ports), tuple(tasks), endpoints))
        return found

    def resolve(self, name):
        """Asks the engine's resolver for the addresses of a name. Raises OSError if it doesn't answer."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"
        question = struct.pack(">6H", 0, 0x100, 1, 0, 0, 1) + labels + struct.pack(">2H", 1, 1)
        # Without this option (RFC 6891), an answer has room for about 20 addresses.
        self.resolver.send(question + struct.pack(">B2HIH", 0, 41, 1 << 15, 0, 0))
        answer = b""
        while answer[12:len(question)] != question[12:]:
            # An answer to an earlier question may come late.
            answer = self.resolver.recv(1 << 15)
        found, at = set(), len(question)
        for _ in range(*struct.unpack(">H", answer[6:8])):
            # The name ends with a zero, or is a pointer of two bytes.
            at += 2 if answer[at] >= 0xC0 else answer.index(0, at) - at + 1
            kind, _, _, size = struct.unpack(">2HIH", answer[at:at + 10])
            at += 10 + size
            if kind == 1:
                found.add(socket.inet_ntoa(answer[at - 4:at]))
        return found


def socket_in(namespace):
    """Returns a socket for the engine's resolver in another network namespace."""
    with inside(namespace):
        found = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    found.settimeout(RESOLVER_SECONDS)
    found.connect(RESOLVER)
    return found
