"""Tries whether this machine reaches others through its overlay networks. templates/README.md describes the lines.

Usage: reach.py <socket of the engine> <directory of network namespaces>

It connects to a closed port of other machines' tasks and load balancers. Their kernel refuses, which shows that packets
pass both ways. So it needs nothing of any image, and no program gets a request.
"""

import contextlib
import errno
import glob
import os
import random
import selectors
import socket
import sys
import time

from everswarm.engine import read_engine
from everswarm.network.namespaces import run_in, socket_in
from everswarm.report import print_packed
from everswarm.swarm import Json

# The port of the protocol Discard (RFC 863).
PORT = 9
# Linux repeats a lost request after a second.
SECONDS = 2.5
MOST_NETWORKS = 50
MOST_ADDRESSES = 10
# In the routing mesh, tasks ignore all but their published ports. Only one address of each machine answers.
MOST_MESH_ADDRESSES = 300


def is_namespace(path: str) -> bool:
    """When a network's last task leaves, Docker unmounts its namespaces, but keeps their files for up to a minute."""
    return os.path.ismount(path)


def remote_addresses(namespaces: str, network: Json) -> list[str]:
    """Docker writes a lasting entry for each address on another machine into the namespace of the network."""
    for namespace in filter(is_namespace, glob.glob(os.path.join(namespaces, f"*-{network['Id'][:8]}*"))):
        entries = run_in(namespace, "ip", "-json", "neighbour", "show", "nud", "permanent")
        addresses = [one["dst"] for one in entries if one["dev"].startswith("vxlan") and ":" not in one["dst"]]
        most = MOST_MESH_ADDRESSES if network.get("Ingress") else MOST_ADDRESSES
        return random.sample(addresses, min(len(addresses), most))
    return []


def own_namespace(namespaces: str, network: Json) -> str:
    """That of the network's load balancer, through which tasks reach services. Docker shortens its name."""
    return os.path.join(namespaces, "ingress_sbox" if network.get("Ingress") else f"lb_{network['Id'][:9]}")


def reached(attempts: dict[socket.socket, str]) -> set[str]:
    """Returns the networks in which one of the attempts gets an answer."""
    found: set[str] = set()
    deadline = time.monotonic() + SECONDS
    with selectors.DefaultSelector() as selector:
        for stream in attempts:
            selector.register(stream, selectors.EVENT_WRITE, stream)
        while found != set(attempts.values()) and time.monotonic() < deadline:
            for key, _ in selector.select(deadline - time.monotonic()):
                selector.unregister(key.fileobj)
                if key.data.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) in (0, errno.ECONNREFUSED):
                    found.add(attempts[key.data])
    return found


def main() -> None:
    namespaces = sys.argv[2]
    networks = read_engine("/networks", 5, filters={"driver": ["overlay"]})
    here = [network for network in networks if is_namespace(own_namespace(namespaces, network))]
    shared: set[str] = set()
    attempts: dict[socket.socket, str] = {}
    with contextlib.ExitStack() as streams:
        for network in sorted(here, key=lambda one: (not one.get("Ingress"), one["Name"]))[:MOST_NETWORKS]:
            name = "ingress" if network.get("Ingress") else network["Name"]
            for address in remote_addresses(namespaces, network):
                shared.add(name)
                stream = streams.enter_context(socket_in(own_namespace(namespaces, network), socket.SOCK_STREAM))
                stream.setblocking(False)
                if stream.connect_ex((address, PORT)) in (0, errno.EINPROGRESS, errno.ECONNREFUSED):
                    attempts[stream] = name
        found = reached(attempts)
    print_packed("reach", [f"{name} {'ok' if name in found else 'cut'}" for name in sorted(shared)], MOST_NETWORKS)
