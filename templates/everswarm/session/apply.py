"""Writes services, and what they refer to."""

import json
import os
import re
import time
import urllib.parse

from everswarm.engine import Refused, ask_engine, message_of, read_engine
from everswarm.session.arguments import SESSION
from everswarm.session.busy_disks import busy_disks
from everswarm.session.scaled_services import is_only_scaled, is_updating, with_its_rollback, with_number_of
from everswarm.swarm import NAMESPACE


def apply(request):
    """Carries out the noted writes with these ids, in this order, and stops at the first failure.

    `specs` has bodies by id, which take the place of the noted ones. `bounds` has the limits for the replicas of
    the services that the controller scales.
    """
    with open(os.path.join(SESSION, "writes"), encoding="utf-8") as file:
        writes = {write["id"]: write for write in json.load(file)}
    busy = busy_disks(list(request["specs"].values()))
    if busy:
        message = f"a former task still has the disk of {' and '.join(busy)}"
        return {"done": [], "failed": {"id": "", "status": 503, "message": message}}
    made = {}
    # A deployment comes in parts, and its later services refer to the secrets and configs of the first.
    earlier = {name: write["made"] for name, write in writes.items() if "made" in write}
    for write in (writes[name] for name in request["ids"]):
        write["body"] = request["specs"].get(write["id"], write["body"])
        if write["id"] in request.get("bounds", {}):
            keep_number(write, request["bounds"][write["id"]])
        body = json.dumps(write["body"])
        for planned, real in {**earlier, **made}.items():
            body = body.replace(f'"{planned}"', json.dumps(real))
        if write["path"] == "/networks/create":
            remove_local_network(write["body"])
        path = write["path"] + ("?" + write["query"] if write["query"] else "")
        status, _, answer = ask_engine(write["method"], path, json.loads(body), write["headers"])
        if status >= 300:
            return {"done": list(made), "failed": {"id": write["id"], "status": status, "message": message_of(answer)}}
        answer = json.loads(answer) if answer.strip() else {}
        made[write["id"]] = answer.get("ID") or answer.get("Id") or ""
        write["made"] = made[write["id"]]
        if re.fullmatch(r"/services/[^/]+/update", write["path"]):
            await_free_ports(write["path"].removesuffix("/update"), write["body"])
    with open(os.path.join(SESSION, "writes"), "w", encoding="utf-8") as file:
        json.dump(list(writes.values()), file)
    return {"done": list(made)}


def keep_number(write, bounds):
    """Gives a write the replicas that its service has now. After any other change, the engine refuses its old version."""
    path = write["path"].removesuffix("/update")
    status, _, answer = ask_engine("GET", path)
    present = with_its_rollback(json.loads(answer)) if status == 200 else None
    if not present or not is_only_scaled(write["current"]["Spec"], present["Spec"]):
        return
    version = present["Version"]["Index"]
    # Any write would resume a paused update.
    if bounds.get("shrinksFirst") and not is_updating(present):
        smaller = with_number_of(present["Spec"], present["Spec"], bounds)
        if ask_engine("POST", f"{path}/update?version={version}", smaller)[0] == 200:
            return keep_number(write, {**bounds, "shrinksFirst": False})
    write["body"] = with_number_of(present["Spec"], write["body"], bounds)
    write["query"] = re.sub(r"\bversion=\d+", f"version={version}", write["query"])


def remove_local_network(body):
    """Removes a network of this engine that a failed deployment left, and that has the name of the stack's new one."""
    filters = {"scope": ["local"], "label": [f"{NAMESPACE}={body['Labels'][NAMESPACE]}"]}
    for one in read_engine("/networks", filters=filters):
        if one["Name"] == body["Name"]:
            ask_engine("DELETE", f"/networks/{one['Id']}")


def write_service(request):
    """Gives a service a spec. Without a header for the registry, the engine keeps the service's credentials."""
    path = f"/services/{urllib.parse.quote(request['id'], safe='')}/update?version={int(request['version'])}"
    status, _, answer = ask_engine("POST", path, request["spec"])
    if status >= 300:
        raise Refused(message_of(answer))
    return {}


def await_free_ports(path, spec):
    """Waits until the Swarm has freed the ports that a service gave up. It does so a moment after the update.

    Until then, it refuses them to other services.
    """
    declared = published(spec.get("EndpointSpec"))
    deadline = time.monotonic() + 10
    while time.monotonic() < deadline:
        status, _, answer = ask_engine("GET", path)
        endpoint = (json.loads(answer).get("Endpoint") or {}) if status == 200 else {}
        if published(endpoint.get("Spec")) <= declared:
            return
        time.sleep(0.05)


def published(endpoint):
    ports = (endpoint or {}).get("Ports") or []
    return {(port.get("PublishedPort", 0), port.get("Protocol", "tcp")) for port in ports}
