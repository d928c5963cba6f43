"""All programs of the shop. Each server answers with a random ID, so that a client can tell the replicas apart."""

import contextlib
import http.client
import http.server
import json
import os
import signal
import socket
import struct
import sys
import threading
import time
from pathlib import Path
from typing import Iterator, Optional

ID_FILE = Path("/dev/shm/id")
VERSION = os.environ.get("VERSION", "")
TIMEOUT_SECONDS = 3
ERRORS = (OSError, http.client.HTTPException)


def sized(body: bytes) -> bytes:
    return struct.pack("!i", len(body) + 4) + body


def send_statement(sql: str, read_timeout: Optional[int]) -> Iterator[bytes]:
    """Yields the type of each message that PostgreSQL sends. Source: its manual, "Frontend/Backend Protocol"."""
    with socket.create_connection(("db", 5432), TIMEOUT_SECONDS) as connection, connection.makefile("rb") as answers:
        connection.sendall(sized(b"\0\3\0\0user\0postgres\0\0") + b"Q" + sized(sql.encode() + b"\0"))
        while len(head := answers.read(5)) == 5:
            body = answers.read(struct.unpack("!i", head[1:])[0] - 4)
            if head[:1] == b"E":
                raise ConnectionError(body)
            connection.settimeout(read_timeout)
            yield head[:1]
    raise ConnectionError("PostgreSQL has closed the connection")


def commit(sql: str) -> None:
    ready = (kind for kind in send_statement(sql, TIMEOUT_SECONDS) if kind == b"Z")
    # PostgreSQL is ready for the first time after the login, and again after the commit.
    next(ready)
    next(ready)


def call(name: str) -> str:
    """Returns the ID of the task that answers for a service's name."""
    if name == "db":
        commit("select 1")
        return "db"
    with contextlib.closing(http.client.HTTPConnection(name, 8080, timeout=TIMEOUT_SECONDS)) as server:
        server.request("GET", "/")
        return server.getresponse().read().decode()


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        try:
            status, text = (500, "broken") if VERSION == "bad" else (200, self.answer())
        except ERRORS as error:
            status, text = 500, str(error)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def answer(self) -> str:
        path, _, number = self.path.partition("?")
        if path == "/write":
            commit(f"insert into writes values ({int(number)}); notify work")
            return "db"
        return call("api") if path == "/api" else ID_FILE.read_text()

    def log_message(self, *_: object, **__: object) -> None:
        """Logs nothing, because the lab would spend its processors on the lines."""


def serve(start_seconds: str) -> None:
    """Exits with 0 when it is stopped, as most servers do. The restart policy `on-failure` starts no successor then."""
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    ID_FILE.write_text(f"{VERSION}/{os.urandom(3).hex()}")
    time.sleep(int(start_seconds))
    http.server.ThreadingHTTPServer(("", 8080), Page).serve_forever()


def work() -> None:
    """Waits for work without a timeout, as queue clients do, and connects again only after an error."""
    while True:
        with contextlib.suppress(OSError):
            for kind in send_statement("listen work", None):
                if kind == b"A":
                    commit("insert into work values ('worker')")
        time.sleep(2)


def job() -> None:
    time.sleep(3)
    commit("insert into work values ('job')")


def print_calls(*names: str) -> None:
    """Prints this task's ID, and for each name the IDs that answer. A name has no IDs if a call has failed."""
    reached: dict[str, list[str]] = {name: [] for name in names}

    def collect(name: str) -> None:
        with contextlib.suppress(*ERRORS):
            reached[name] = [call(name) for _ in range(8)]

    threads = [threading.Thread(target=collect, args=[name]) for name in names]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print(json.dumps({"id": ID_FILE.read_text() if ID_FILE.exists() else "", "reached": reached}))


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
