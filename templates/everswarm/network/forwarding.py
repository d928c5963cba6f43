"""Forwarding entries (moby#52661): without one, connections to a task on another machine time out."""

import glob
import os
import subprocess

from everswarm.engine import read_engine
from everswarm.network.namespaces import run_in


class Lost:
    """A task, or a load balancer of Docker, on another machine that has no lasting entry here."""

    def __init__(self, namespace, neighbour, learned, lasting):
        self.namespace = namespace
        self.network = os.path.basename(namespace)[2:]
        self.address = neighbour["dst"]
        self.mac = neighbour["lladdr"]
        self.device = neighbour["dev"]
        self.learned = learned
        # The machines of the addresses that have an entry on this network.
        self.lasting = lasting
        self.key = f"{self.network} {self.address}"


def lost_entries(namespaces):
    lost = []
    for namespace in sorted(glob.glob(os.path.join(namespaces, "1-*"))):
        try:
            neighbours = run_in(namespace, "ip", "-json", "neighbour", "show", "nud", "permanent")
            entries = run_in(namespace, "bridge", "-json", "fdb", "show")
        except (OSError, subprocess.SubprocessError, ValueError):
            # The network has just been removed.
            continue
        entries = [entry for entry in entries if "dst" in entry]
        permanent = {entry["mac"]: entry["dst"] for entry in entries if entry.get("state") == "permanent"}
        learned = {entry["mac"]: entry["dst"] for entry in entries}
        others = [one for one in neighbours if one["dev"].startswith("vxlan") and "lladdr" in one]
        lasting = {one["dst"]: permanent[one["lladdr"]] for one in others if one["lladdr"] in permanent}
        lost += [Lost(namespace, one, learned.get(one["lladdr"]), lasting) for one in others
                 if one["lladdr"] not in permanent]
    return lost


def with_machines(lost):
    """Returns each entry with its machine, or None if this engine doesn't know it.

    The engine knows the tasks. It doesn't list Docker's load balancers, one a machine. But the kernel has learned where
    they are, or only one machine is left.
    """
    if not lost:
        return []
    networks = {}
    own = read_engine("/info", 5)["Swarm"]["NodeAddr"]
    for entry in lost:
        if entry.network not in networks:
            networks[entry.network] = read_engine("/networks/" + entry.network, 5, verbose="true")
    return [(entry, machine_of(entry, networks[entry.network], own)) for entry in lost]


def machine_of(entry, network, own):
    services = (network.get("Services") or {}).values()
    tasks = {task["EndpointIP"]: (task.get("Info") or {}).get("Host IP")
             for service in services for task in service.get("Tasks") or []}
    if entry.address in tasks:
        return tasks[entry.address]
    peers = {peer["IP"] for peer in network.get("Peers") or []}
    if entry.learned in peers:
        return entry.learned
    left = peers - {own} - {machine for address, machine in entry.lasting.items() if address not in tasks}
    return left.pop() if len(left) == 1 else None


def repair(lost):
    """Returns the number of written entries."""
    written = 0
    for entry, machine in with_machines(lost):
        if machine is not None:
            words = ["bridge", "fdb", "replace", entry.mac, "dev", entry.device, "dst", machine, "self", "permanent"]
            ended = subprocess.run(["nsenter", "--net=" + entry.namespace, *words], check=False, timeout=5)
            written += ended.returncode == 0
    return written
