"""Stands in for IPVS, which the host's kernel may lack: lets virtual addresses and published ports reach their tasks.

Each second, it asks the engine for the tasks of all services, and replaces the rules of the networks that have changed.
It uses iptables in the namespaces in which the engine would use IPVS. Each network has one, and so have all published
ports. A container that is about to start asks for a round at once, and waits for it.
"""

import contextlib
import http.client
import os
import subprocess
import sys

from connections import forget_connections
from forwarding import keep_forwarding
from gossip import Gossip
from services import NAMESPACES, Engine, networks
from starts import accept_starts, listen_for_starts

PAUSE_SECONDS = 1
# While tasks stop, others start to take their place.
SHORT_PAUSE_SECONDS = 0.3
TIMEOUT_SECONDS = 5

# The first run in a namespace creates the chain and leads all packets through it. As with IPVS, only a SYN gets a task,
# so the namespace itself answers the packets of a forgotten connection with a reset.
PREPARE = """
if iptables -w -t nat -N MESH 2> /dev/null; then
  echo 1 > /proc/sys/net/ipv4/ip_forward
  iptables -w -t nat -I PREROUTING -j MESH
  iptables -w -t nat -I PREROUTING -p tcp ! --syn -j ACCEPT
  iptables -w -t nat -A POSTROUTING -j MASQUERADE
fi
"""


def shared(match, destinations):
    """Returns the rules that give each destination in turn the next connection."""
    count = len(destinations)
    turns = [f"-m statistic --mode nth --every {count - index} --packet 0" for index in range(count)]
    return [f"-A MESH {match} {turn} -j DNAT --to-destination {to}" for turn, to in zip(turns, destinations)]


def replacing(rules):
    """Returns the command that replaces the rules of the chain at once. Existing connections keep their task."""
    return "\n".join(["iptables-restore -w --noflush << END", "*nat", ":MESH - [0:0]", *rules, "COMMIT", "END", ""])


def for_virtual_addresses(services):
    rules = [rule for one in services for rule in shared(f"-d {one.virtual_address}", one.tasks)]
    return f"""{PREPARE}{replacing(rules)}
wanted=' {" ".join(one.virtual_address for one in services)} '
device=$(ip -o -4 address show scope global | awk '{{ print $2; exit }}')
for address in $wanted; do ip address replace "$address/32" dev "$device"; done
[ -z "$device" ] || ip -o -4 address show dev "$device" | grep -o '[0-9.]*/32' | while read -r address; do
  case $wanted in *" ${{address%/32}} "*) ;; *) ip address del "$address" dev "$device" ;; esac
done
"""


def published(services):
    """Returns the published ports as matches, each with its service and the port of the tasks."""
    # The engine doesn't say which protocol a port has.
    protocols = ("tcp", "udp")
    return [
        (f"-p {protocol} --dport {port}", one, target)
        for one in services
        for target, port in one.ports
        for protocol in protocols
    ]


def for_published_ports(services):
    rules = [shared(match, [f"{task}:{target}" for task in one.tasks]) for match, one, target in published(services)]
    return PREPARE + replacing(sum(rules, []))


def on_the_machine(services, gateway):
    """Leads published ports into the engine's namespace for them."""
    rules = [f"-A MESH {match} -j DNAT --to-destination {gateway}" for match, _, _ in published(services)]
    # A port in host mode leads to its container directly, and keeps the client's address.
    sources = [":MESH-SOURCE - [0:0]", f"-A MESH-SOURCE -d {gateway} -j MASQUERADE"]
    return f"""
if iptables -w -t nat -N MESH 2> /dev/null; then
  echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet
  for chain in PREROUTING OUTPUT; do iptables -w -t nat -I $chain -m addrtype --dst-type LOCAL -j MESH; done
  iptables -w -t nat -N MESH-SOURCE
  iptables -w -t nat -I POSTROUTING -o docker_gwbridge -m conntrack --ctstate DNAT -j MESH-SOURCE
  for side in -i -o; do iptables -w -I DOCKER-USER $side docker_gwbridge -m conntrack --ctstate DNAT -j ACCEPT; done
fi
{replacing(sources + rules)}"""


def gateway_of(engine):
    """Returns the address at which the machine reaches the engine's namespace for published ports."""
    containers = engine.read("/networks/docker_gwbridge")["Containers"]
    return containers["ingress-sbox"]["IPv4Address"].split("/")[0]


def run(script, namespace=None):
    enter = [] if namespace is None else ["nsenter", f"--net={namespace}"]
    subprocess.run([*enter, "sh", "-e"], input=script.encode(), check=True)


@contextlib.contextmanager
def reporting(engine, errors, what):
    """Reports errors. They pass by themselves: the engine starts or stops, or a network has just gone."""
    try:
        yield
    except (OSError, LookupError, ValueError, http.client.HTTPException, subprocess.CalledProcessError) as error:
        print(f"{what}: {error!r}", file=sys.stderr, flush=True)
        errors.append(error)
        engine.close()


def replace_rules(engine, network, services):
    if network.is_ingress:
        run(for_published_ports(services), network.path)
        run(on_the_machine(services, gateway_of(engine)))
    else:
        run(for_virtual_addresses(services), network.path)


def vanished_addresses(previous, services):
    """Returns the addresses of the tasks that the engine no longer lists, even if a new task has the same address."""
    listed = {endpoint for one in services for endpoint in one.endpoints}
    return {address for one in previous for _, address in one.endpoints - listed}


def main():
    engine = Engine("engine", timeout=TIMEOUT_SECONDS)
    known, applied = {}, {}
    gossip, heard = Gossip(), set()
    listener, postponed = listen_for_starts(), []
    while not os.path.exists("/proc/net/ip_vs"):
        # A container that comes during this round waits for the next one, because this round may miss its network.
        starts = accept_starts(listener)
        stopping, errors = set(), []
        with reporting(engine, errors, "can't list the networks"):
            known = networks(engine, known)
        # The kernel gives a new namespace the number of one that is gone, and that new namespace has no rules yet.
        applied = {key: services for key, services in applied.items() if key in known}
        for key, network in known.items():
            with reporting(engine, errors, f"the rules of network {network.id} may be old"):
                services = network.services(engine, stopping, heard)
                if network.is_ingress:
                    gossip.tell(stopping, network.peers)
                if applied.get(key) != services:
                    replace_rules(engine, network, services)
                    forget_connections(network.path, vanished_addresses(applied.get(key, []), services))
                    applied[key] = services
        # After an error, containers wait for only one more round, so that a broken network can't stop all starts.
        released, postponed = (postponed, starts) if errors else (postponed + starts, [])
        for start in released:
            start.close()
        heard = gossip.listen(SHORT_PAUSE_SECONDS if heard or postponed else PAUSE_SECONDS, listener)
    keep_forwarding(NAMESPACES)


if __name__ == "__main__":
    main()
