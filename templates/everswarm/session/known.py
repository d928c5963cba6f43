"""What the Swarm has already."""

import json

from everswarm.engine import ask_engine, read_engine
from everswarm.network_use import network_use
from everswarm.session.state import services_of
from everswarm.swarm import PRIVATE_ADDRESS, labels_of


def known(request):
    """What the Swarm has already, so that a deployment can refer to it or must keep away from it."""
    names = {kind: [one["Spec"]["Name"] for one in read_engine(f"/{kind}")] for kind in ("secrets", "configs")}
    networks = [network_of(one) for one in read_engine("/networks", filters={"scope": ["swarm"]})]
    # Services refer to the Swarm's own copies of these networks, which the list leaves out.
    for name in ("host", "bridge"):
        status, _, body = ask_engine("GET", f"/networks/{name}?scope=swarm")
        found = json.loads(body) if status == 200 else None
        networks += [{"id": found["Id"], "name": name}] if found else []
    services = services_of(None)
    ports = [
        {
            "service": service["Spec"]["Name"],
            "published": port.get("PublishedPort", 0),
            "protocol": port.get("Protocol", "tcp"),
            "mode": port.get("PublishMode", "ingress"),
        }
        for service in services
        for port in (service.get("Endpoint", {}).get("Ports") or [])
    ]
    addressed = [service for service in services if {request["addressLabel"], PRIVATE_ADDRESS} & {*labels_of(service)}]
    return {
        **names,
        "networks": networks,
        "use": network_use(read_engine, services),
        "subnetMask": read_engine("/swarm").get("SubnetSize") or 24,
        "ports": ports,
        "addressed": [without_task(one) for one in addressed],
        "services": [outline(one) for one in services],
    }


def network_of(network):
    """With the settings that a Compose file can ask for, and that no deployment can change."""
    settings = {
        "isInternal": bool(network.get("Internal")),
        "isAttachable": bool(network.get("Attachable")),
        "options": network.get("Options") or {},
        "subnets": [one.get("Subnet", "") for one in (network.get("IPAM") or {}).get("Config") or []],
    }
    return {"id": network["Id"], "name": network["Name"], "settings": settings}


def outline(service):
    """Where a service runs and what it mounts, without its variables."""
    spec = service["Spec"]
    task = spec.get("TaskTemplate") or {}
    return {
        "name": spec["Name"],
        "labels": spec.get("Labels") or {},
        "mounts": (task.get("ContainerSpec") or {}).get("Mounts") or [],
        "constraints": (task.get("Placement") or {}).get("Constraints") or [],
    }


def without_task(service):
    """A service without what its containers get, such as variables."""
    spec = {name: value for name, value in service["Spec"].items() if name != "TaskTemplate"}
    return {**service, "Spec": spec, "PreviousSpec": None}
