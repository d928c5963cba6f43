"""Prints the services that want an address on the load balancer. templates/README.md describes the output.

Usage: addresses.py <socket of the engine>
"""

from everswarm.engine import read_engine
from everswarm.report import needs_engine, print_list
from everswarm.swarm import ADDRESS, PRIVATE_ADDRESS, Json, labels_of, seconds

# Each has the label `everswarm.<field>`: `ADDRESS_LABELS` in lib/base/names.ts.
FIELDS = ("host", "path", "port", "health", "protocol")
# `PRIVATE_LABELS`. A missing one is left out, because an empty one closes the address.
PRIVATE_FIELDS = {"privateHost": PRIVATE_ADDRESS, "key": "everswarm.key", "allow": "everswarm.allow"}
# `BALANCER_CHECK_LABELS`. A missing one is left out, too, so that it takes no room in the report.
CHECK_FIELDS = {"balancerCheck": "everswarm.balancer-check", "derivedCheck": "everswarm.derived-check"}
OPTIONAL_FIELDS = {**PRIVATE_FIELDS, **CHECK_FIELDS}
LONGEST_VALUE_BYTES = 700
MOST_PORTS = 8
MOST_SERVICES = 4095


def wants_address(service: Json) -> bool:
    """The label does nothing on the containers. Such a service is listed, so that the controller can say that."""
    container = service["Spec"].get("TaskTemplate", {}).get("ContainerSpec") or {}
    labels = {**labels_of(service), **(container.get("Labels") or {})}
    return ADDRESS in labels or PRIVATE_ADDRESS in labels


def shown_value(value: str) -> str:
    """A text that is too long for any use would take the room of other services. Its length is no valid value."""
    size = len(value.encode())
    return value if size <= LONGEST_VALUE_BYTES else f"({size} characters)"


def shown_ports(service: Json, chosen: str) -> str:
    """The first TCP ports and the chosen one, because a service may publish thousands."""
    ports = (service.get("Endpoint") or {}).get("Ports") or []
    published = [port for port in ports if port.get("Protocol") == "tcp" and port.get("PublishedPort")]
    return "".join(
        f"{port.get('TargetPort', 0)}:{port['PublishedPort']}:{port.get('PublishMode', '')} "
        for index, port in enumerate(published)
        if index < MOST_PORTS or str(port.get("TargetPort", 0)) == chosen
    )


def describe(service: Json) -> Json:
    labels = labels_of(service)
    values = {field: shown_value(labels.get(f"everswarm.{field}", "")) for field in FIELDS}
    return {
        "id": service["ID"],
        "name": service["Spec"]["Name"],
        "created": seconds(service["CreatedAt"]),
        **values,
        **{field: shown_value(labels[name]) for field, name in OPTIONAL_FIELDS.items() if name in labels},
        "ports": shown_ports(service, values["port"]),
    }


@needs_engine()
def main() -> None:
    services = read_engine("/services", seconds=2)
    print_list("services", [describe(one) for one in services if wants_address(one)], MOST_SERVICES)
