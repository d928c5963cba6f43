"""Planning: `docker stack deploy` talks to a stand-in for the engine, which answers reads and only notes down writes."""

import base64
import http.server
import json
import os
import re
import socketserver
import subprocess
import threading
import urllib.parse

from everswarm.engine import ask_engine, message_of
from everswarm.session.arguments import DOCKER, SESSION
from everswarm.session.ask_once import ask_once
from everswarm.session.docker import configuration
from everswarm.session.history import releases_of
from everswarm.session.known import known
from everswarm.session.scaled_services import with_its_rollback
from everswarm.session.stack_facts import stack_facts
from everswarm.session.state import state
from everswarm.session.trial import refusal_of

# What a planned deployment would write.
WRITES = []
# Why registries did not describe images, by the name of the image.
UNRESOLVED = {}
LISTED = {}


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
            status, headers, body = ask_once(SESSION, self.command, self.path, headers=self.authentication())
        except OSError as error:
            status, headers, body = 500, [], json.dumps({"message": str(error)}).encode()
        # A registry that can't be asked is not the engine's failure.
        if status >= 500 and "/distribution/" not in self.path:
            Recorder.engine_failed = True
        path = urllib.parse.unquote(urllib.parse.urlsplit(self.path).path)
        image = re.fullmatch(r"(?:/v[0-9.]+)?/distribution/(.+)/json", path)
        if image and status != 200:
            UNRESOLVED[image[1]] = {"status": status, "message": message_of(body)}
        if status == 200 and re.fullmatch(r"(?:/v[0-9.]+)?/services", path):
            LISTED.update({f"/services/{one['ID']}": one for one in json.loads(body) or []})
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
            current = LISTED.get(path.removesuffix("/update"))
            if current is None:
                status, _, current = ask_engine("GET", path.removesuffix("/update"))
                if status != 200:
                    return self.answer(status, [("Content-Type", "application/json")], current)
                current = json.loads(current)
            write["current"] = with_its_rollback(current) if path.startswith("/services") else current
            write["frozen"] = not path.startswith("/services") and is_frozen(path, body)
        if self.command == "POST" and path.startswith("/services"):
            write["refusal"] = refusal_of(body, write.get("current", {}).get("Spec"))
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
        file.write(json.dumps(WRITES))
    now = state(request)
    specs = [write["body"] for write in WRITES if "refusal" in write]
    return {
        "exitCode": ended.returncode,
        "stderr": ended.stderr,
        "engineFailed": Recorder.engine_failed,
        "writes": [shown(write) for write in WRITES],
        "services": now["services"],
        "facts": {**stack_facts(now["tasks"], specs), "unresolved": UNRESOLVED, "kept": kept},
        "known": known(request),
    }


def shown(write):
    """A write without the content of secrets and configs, and without credentials."""
    current = write.get("current")
    if current:
        write = {**write, "current": {**current, "Spec": without_data(current["Spec"])}}
    return {**write, "headers": {}, "body": without_data(write["body"])}


def without_data(spec):
    return {name: value for name, value in (spec or {}).items() if name != "Data"}
