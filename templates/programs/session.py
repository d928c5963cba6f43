"""Runs Docker commands for an operator, on a manager. templates/README.md describes the protocol.

Everything that an operator sends, and every answer, is encrypted with a key that only the two sides know. So the history
of Systems Manager's commands shows no secret. The key and all files are on a tmpfs.

Usage: session.py <directory of the session> <docker> <socket of the engine> <request number>
Reads the encrypted request from the session's files. Writes the encrypted answer in pages.
"""

import base64
import gzip
import http.client
import http.server
import json
import os
import re
import socket
import socketserver
import subprocess
import sys
import threading
import time
import urllib.parse

SESSION, DOCKER, SOCKET, NUMBER = sys.argv[1:5]
NAMESPACE = "com.docker.stack.namespace"
# Systems Manager keeps 24,000 characters of an output.
PAGE = 23000
# An answer has at most so many pages; the rest of a long text is left out.
MOST_OUTPUT = 4_000_000
# What a planned deployment would write.
WRITES = []
# Why registries did not describe images, by the name of the image.
UNRESOLVED = {}


class Refused(Exception):
    """A request that can't be carried out. The message goes to the operator."""
    pass


# --- encryption: AES-256 with the secret on which both sides have agreed


def openssl(*words, data):
    ended = subprocess.run(["openssl", *words], input=data, capture_output=True, check=False)
    if ended.returncode != 0:
        raise Refused("openssl can't read or write this session's data; start again")
    return ended.stdout


def cipher(data, *more):
    secret = "file:" + os.path.join(SESSION, "secret")
    return openssl("enc", "-aes-256-cbc", "-pbkdf2", "-iter", "1", "-md", "sha256", "-pass", secret, *more, data=data)


def read_request():
    with open(os.path.join(SESSION, "request-" + NUMBER), encoding="ascii") as file:
        return json.loads(gzip.decompress(cipher(base64.b64decode(file.read()), "-d")))


def write_answer(answer):
    packed = gzip.compress(json.dumps(answer).encode())
    text = base64.b64encode(cipher(packed, "-e")).decode()
    pages = [text[at:at + PAGE] for at in range(0, len(text), PAGE)]
    # The first page last, because it says that the answer is complete.
    for number, page in reversed(list(enumerate(pages, 1))):
        place = os.path.join(SESSION, f"answer-{NUMBER}-{number}")
        with open(place + ".new", "w", encoding="ascii") as file:
            file.write(f"{len(pages)} {page}\n")
        os.replace(place + ".new", place)


# --- the engine's API


class EngineConnection(http.client.HTTPConnection):
    def __init__(self):
        super().__init__("localhost", timeout=60)

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(SOCKET)


def ask_engine(method, path, body=None, headers=None):
    """Returns the status, the headers and the body of an answer."""
    connection = EngineConnection()
    try:
        data = None if body is None else json.dumps(body).encode()
        connection.request(method, path, data, {"Content-Type": "application/json", **(headers or {})})
        answer = connection.getresponse()
        return answer.status, answer.getheaders(), answer.read()
    finally:
        connection.close()


def read_engine(path, **query):
    """Returns the JSON at a path of the API."""
    words = urllib.parse.urlencode({name: json.dumps(value) for name, value in query.items()})
    status, _, body = ask_engine("GET", f"{path}?{words}")
    if status != 200:
        raise Refused(message_of(body))
    return json.loads(body) or []


def message_of(body):
    try:
        return str(json.loads(body)["message"])
    except (ValueError, KeyError, TypeError):
        return body.decode("utf-8", "replace")[:500] or "the engine gave no reason"


# --- planning: `docker stack deploy` talks to a stand-in for the engine, which answers reads and only notes down writes


class Recorder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Whether the engine itself failed, e.g. because the Swarm has no leader.
    engine_failed = False

    def log_message(self, *_):
        pass

    def address_string(self):
        return "docker"

    def answer(self, status, headers, body):
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection", "date", "server"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def answer_json(self, status, value):
        self.answer(status, [("Content-Type", "application/json")], json.dumps(value).encode())

    def authentication(self):
        value = self.headers.get("X-Registry-Auth")
        return {} if value is None else {"X-Registry-Auth": value}

    def do_GET(self):
        try:
            status, headers, body = ask_once(SESSION, ask_engine, self.command, self.path, headers=self.authentication())
        except (OSError, http.client.HTTPException) as error:
            status, headers, body = 500, [], json.dumps({"message": str(error)}).encode()
        # A registry that can't be asked is not the engine's failure.
        if status >= 500 and "/distribution/" not in self.path:
            Recorder.engine_failed = True
        path = urllib.parse.unquote(urllib.parse.urlsplit(self.path).path)
        image = re.fullmatch(r"(?:/v[0-9.]+)?/distribution/(.+)/json", path)
        if image and status != 200:
            UNRESOLVED[image[1]] = {"status": status, "message": message_of(body)}
        kind = re.fullmatch(r"(?:/v[0-9.]+)?/(secrets|configs|networks)", path)
        if kind and status == 200:
            # No service can use a network of one engine, so Docker must not take it for the stack's.
            known = [one for one in json.loads(body) or [] if one.get("Scope") != "local"]
            if kind[1] == "networks":
                return self.answer_json(200, known)
            return self.answer_json(200, known + self.planned(kind[1]))
        return self.answer(status, headers, body)

    do_HEAD = do_GET

    def planned(self, kind):
        """The secrets or configs that this deployment will create, because its services refer to their ids."""
        return [
            {"ID": write["id"], "Version": {"Index": 1}, "Spec": {**write["body"], "Data": ""}}
            for write in WRITES
            if write["path"] == f"/{kind}/create"
        ]

    def do_POST(self):
        path, _, query = self.path.partition("?")
        path = re.sub(r"^/v[0-9.]+", "", path)
        text = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        body = json.loads(text) if text else None
        known = re.fullmatch(r"/(services|networks|secrets|configs)/(create|[^/]+/update)", path)
        if self.command == "POST" and not known:
            return self.answer_json(501, {"message": f"{path} is not a part of a deployment"})
        write = {
            "id": f"planned{len(WRITES)}x",
            "method": self.command,
            "path": path,
            "query": query,
            "headers": self.authentication(),
            "body": body,
        }
        if not path.endswith("/create"):
            status, _, current = ask_engine("GET", path.removesuffix("/update"))
            if status != 200:
                return self.answer(status, [("Content-Type", "application/json")], current)
            current = json.loads(current)
            write["current"] = with_its_rollback(current) if path.startswith("/services") else current
            write["frozen"] = not path.startswith("/services") and is_frozen(path, body)
        if self.command == "POST" and path.startswith("/services"):
            write["refusal"] = refusal_of(body, ask_engine)
        WRITES.append(write)
        if path.endswith("/create"):
            return self.answer_json(201, {"ID": write["id"], "Id": write["id"]})
        return self.answer_json(200, {})

    do_DELETE = do_POST


def is_frozen(path, body):
    """Whether the engine refuses the new content of a secret or config.

    It compares the content before the version, and nothing has version 0. So this request never changes anything.
    """
    status, _, _ = ask_engine("POST", f"{path}?version=0", body)
    return status == 400


class RecorderServer(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True


def plan(request):
    """Notes down what `docker stack deploy` would change. Changes nothing."""
    # First, so that a release that changes the stack meanwhile makes this plan stale.
    kept = releases_of(request["stack"]).listed()
    folder = os.path.join(SESSION, "files")
    os.makedirs(folder, exist_ok=True)
    for name, content in request["files"].items():
        with open(os.path.join(folder, os.path.basename(name)), "wb") as file:
            file.write(base64.b64decode(content))
    place = os.path.join(SESSION, "recorder.sock")
    if os.path.exists(place):
        os.unlink(place)
    with RecorderServer(place, Recorder) as server:
        # `shutdown` waits for the server's next poll, by default for half a second.
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        words = [DOCKER, *configuration(), "--host", f"unix://{place}", "stack", "deploy", "--with-registry-auth"]
        words += ["--prune"] if request["prune"] else []
        # Docker gives a service the variables of its own environment, if the file has only their names. The path is needed
        # for the credentials of registries.
        ended = subprocess.run(
            [*words, "--compose-file", "compose.yaml", request["stack"]],
            cwd=folder, env={"PATH": os.environ["PATH"]}, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, errors="replace", timeout=90, check=False,
        )
        server.shutdown()
    with open(os.path.join(SESSION, "writes"), "w", encoding="utf-8") as file:
        json.dump(WRITES, file)
    now = state(request)
    specs = [write["body"] for write in WRITES if "refusal" in write]
    return {
        "exitCode": ended.returncode,
        "stderr": ended.stderr,
        "engineFailed": Recorder.engine_failed,
        "writes": [shown(write) for write in WRITES],
        "services": now["services"],
        "facts": {**stack_facts(read_engine, now["tasks"], specs), "unresolved": UNRESOLVED, "kept": kept},
        "known": known(request),
    }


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
    addressed = [service for service in services if request["addressLabel"] in (service["Spec"].get("Labels") or {})]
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


def shown(write):
    """A write without the content of secrets and configs, and without credentials."""
    current = write.get("current")
    if current:
        write = {**write, "current": {**current, "Spec": without_data(current["Spec"])}}
    return {**write, "headers": {}, "body": without_data(write["body"])}


def without_data(spec):
    return {name: value for name, value in (spec or {}).items() if name != "Data"}


def configuration():
    """The options for credentials of the declared registries, which the machine renews itself."""
    folder = os.path.join(os.path.dirname(os.path.dirname(SESSION)), "docker")
    return ["--config", folder] if os.path.isdir(folder) else []


def apply(request):
    """Carries out the noted writes with these ids, in this order, and stops at the first failure.

    `specs` has bodies by id, which take the place of the noted ones. `bounds` has the limits for the replicas of
    the services that the controller scales.
    """
    with open(os.path.join(SESSION, "writes"), encoding="utf-8") as file:
        writes = {write["id"]: write for write in json.load(file)}
    busy = busy_disks(read_engine, list(request["specs"].values()))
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


# --- releases


def releases_of(stack):
    return Releases(stack, read_engine, ask_engine)


def write_release(request):
    status, _, answer = getattr(releases_of(request["stack"]), request["action"])(request)
    if status >= 300 and status != 409:
        raise Refused(message_of(answer))
    return {"isDone": status < 300}


def previous(request):
    """The releases of a stack or of all stacks. With their specs come the ids that secrets and configs have now."""
    releases = releases_of(request["stack"])
    answer = {"kept": releases.listed(), "isBusy": bool(request["stack"]) and releases.is_busy()}
    if not request["withSpecs"]:
        return answer
    ids = {kind: {one["Spec"]["Name"]: one["ID"] for one in read_engine(f"/{kind}")} for kind in ("secrets", "configs")}
    return {**answer, "kept": releases.all, **ids}


def in_turn(request):
    """Carries out a request, unless it belongs to a deployment that another one has overtaken."""
    turn = request.get("turn")
    if turn:
        releases = releases_of(turn["stack"])
        if releases.newest["Name"] != turn["name"]:
            return {"overtaken": releases.listed()[:1]}
        releases.renew()
    return ACTIONS[request["action"]](request)


# --- reading


def services_of(stack):
    filters = {"label": [f"{NAMESPACE}={stack}"]} if stack else {}
    return [with_its_rollback(one) for one in read_engine("/services", filters=filters)]


def state(request):
    """Services with their tasks: those of a stack, or all."""
    services = services_of(request["stack"])
    chosen = {service["ID"]: service for service in services}
    filters = {"service": sorted(chosen)} if request["stack"] else {}
    tasks = read_engine("/tasks", filters=filters) if chosen else []
    nodes = {node["ID"]: node for node in read_engine("/nodes")}
    own = [task_of(task, chosen[task["ServiceID"]], nodes) for task in tasks if task["ServiceID"] in chosen]
    return {"clock": time.time() * 1000, "services": services, "tasks": own}


def task_of(task, service, nodes):
    node = nodes.get(task.get("NodeID"), {})
    status = task.get("Status", {})
    return {
        "id": task["ID"],
        "service": task["ServiceID"],
        "slot": task.get("Slot"),
        "machine": node.get("Description", {}).get("Hostname"),
        "address": node.get("Status", {}).get("Addr"),
        "image": task.get("Spec", {}).get("ContainerSpec", {}).get("Image"),
        "createdAt": task["CreatedAt"],
        "changedAt": status.get("Timestamp"),
        "state": status.get("State"),
        "desired": task.get("DesiredState"),
        "error": status.get("Err"),
        "exitCode": status.get("ContainerStatus", {}).get("ExitCode"),
        "container": status.get("ContainerStatus", {}).get("ContainerID"),
        "isOutdated": version_of(task.get("Spec", {})) != version_of(service["Spec"].get("TaskTemplate", {})),
    }


def version_of(spec):
    """Swarm keeps a task whose machine fits new constraints. Only a service names its runtime."""
    return {name: value for name, value in spec.items() if name not in ("Placement", "Runtime")}


def unused(request):
    """Removes this stack's former versions of secrets and configs that no service refers to, now or after a rollback."""
    # Another person's deployment creates its secrets a moment before the services that refer to them.
    before = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - 30))
    used = json.dumps(services_of(None))
    for one in releases_of(request["stack"]).all:
        used += gzip.decompress(base64.b64decode(one["Data"])).decode()
    removed = []
    for kind in ("secrets", "configs"):
        for one in read_engine(f"/{kind}", filters={"label": [f"{NAMESPACE}={request['stack']}", request["label"]]}):
            if one["ID"] not in used and one["CreatedAt"] < before:
                status, _, _ = ask_engine("DELETE", f"/{kind}/{one['ID']}")
                removed += [one["Spec"]["Name"]] if status < 300 else []
    return {"removed": removed}


def docker(request):
    """Runs the Docker command line."""
    try:
        ended = subprocess.run(
            [DOCKER, *configuration(), *request["words"]],
            input=base64.b64decode(request["input"]), capture_output=True, timeout=request["seconds"], check=False,
        )
    except subprocess.TimeoutExpired as error:
        return {"exitCode": None, "stdout": text_of(error.stdout), "stderr": text_of(error.stderr)}
    return {"exitCode": ended.returncode, "stdout": text_of(ended.stdout), "stderr": text_of(ended.stderr)}


def text_of(output):
    """The end of a long output counts more than its beginning."""
    return (output or b"")[-MOST_OUTPUT:].decode("utf-8", "replace")


def look_closely(request):
    inspect = inspector(ask_engine)
    return with_layers(request, look(request, inspect, [DOCKER, *configuration()]), inspect)


def note_owners(request):
    """Notes who gets the disks that this machine formats next: partials/disk-format.sh.hbs."""
    for volume, owner in request["owners"].items():
        with open(f"{SESSION}/../../owner-{volume}", "w", encoding="ascii") as file:
            file.write(owner)
    return {}


ACTIONS = {
    "known": known,
    "plan": plan,
    "apply": apply,
    "write": write_service,
    "begin": write_release,
    "end": write_release,
    "previous": previous,
    "state": state,
    "unused": unused,
    "docker": docker,
    "look": look_closely,
    "owners": note_owners,
    "copy": lambda request: copy_out(request, DOCKER),
}


def main():
    try:
        answer = in_turn(read_request())
    except Refused as error:
        answer = {"refused": str(error)}
    except (OSError, http.client.HTTPException, subprocess.TimeoutExpired) as error:
        answer = {"refused": f"the engine does not answer: {error}"}
    write_answer(answer)


main()
