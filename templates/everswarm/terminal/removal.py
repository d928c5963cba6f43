"""Removes the services that have run one command."""

import time

from everswarm.swarm import ONCE
from everswarm.terminal.calls import NotFound, Refused, ask

# How long a manager tries to remove a service, e.g. while the Swarm has no leader, in seconds.
TIME_TO_REMOVE = 3600
# A service whose command ended so many seconds ago has lost its operator and its manager.
LEFT_OVER = 3600


def remove(service):
    """Removes a service, or tries for an hour."""
    deadline = time.monotonic() + TIME_TO_REMOVE
    while not try_to_remove(service) and time.monotonic() < deadline:
        time.sleep(3)


def try_to_remove(service):
    """Returns whether the service is gone."""
    try:
        ask("DELETE", "/services/" + service)
    except NotFound:
        pass
    except Refused:
        return False
    return True


def remove_once(operator, request):
    """Removes the service of a command whose manager is lost."""
    name = request["service"]
    if name in [one["Spec"]["Name"] for one in ask("GET", "/services", filters={"label": [ONCE]})]:
        ask("DELETE", "/services/" + name)
    return operator.send("P", {})


def remove_left_over():
    """Removes the services of commands whose operator and manager were lost at the same time."""
    services = {one["ID"]: one for one in ask("GET", "/services", filters={"label": [ONCE]})}
    if not services:
        return
    before = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - LEFT_OVER))
    for task in ask("GET", "/tasks", filters={"service": list(services)}):
        if task["Status"]["State"] == "running" or task["Status"]["Timestamp"] > before:
            services.pop(task["ServiceID"], None)
    for service in services.values():
        if service["CreatedAt"] < before:
            try_to_remove(service["ID"])
