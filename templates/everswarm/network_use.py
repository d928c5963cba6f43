"""Counts what takes IP addresses in the overlay networks."""

from typing import Any, Callable


def networks_of(spec: Any, networks: list[Any]) -> list[Any]:
    """Returns those that a service joins. A port in the routing mesh makes it join the ingress network."""
    named = [one["Target"] for one in spec["TaskTemplate"].get("Networks") or spec.get("Networks") or []]
    modes = [one.get("PublishMode", "ingress") for one in (spec.get("EndpointSpec") or {}).get("Ports") or []]
    return [one for one in networks if one["id"] in named or (one["isIngress"] and "ingress" in modes)]


def network_use(read: Callable[[str], Any], services: list[Any]) -> list[Any]:
    """Counts the tasks that services declare, because those without an IP address take the next free ones."""
    machines, networks = len(read("/nodes")), []
    for one in read("/networks"):
        blocks = [block.get("IPRange") or block.get("Subnet", "") for block in one["IPAM"].get("Config") or []]
        if one["Driver"] == "overlay" and "." in "".join(blocks):
            networks.append({
                "id": one["Id"], "name": one["Name"], "isIngress": one["Ingress"], "blocks": blocks,
                "machines": machines, "services": 0, "tasks": 0,
            })
    for service in services:
        mode = service["Spec"]["Mode"]
        job = mode.get("ReplicatedJob", {}).get("MaxConcurrent", machines)
        for one in networks_of(service["Spec"], networks):
            one["services"] += 1
            one["tasks"] += mode.get("Replicated", {}).get("Replicas", job)
    return networks
