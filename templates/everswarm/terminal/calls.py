"""Calls the engine, and turns its failures into refusals for the operator."""

import json
import re

from everswarm.engine import ask_engine, connect_engine, message_of, with_query


class Refused(Exception):
    """A request that can't be carried out. The message goes to the operator."""

    # Whether another manager may be able to.
    elsewhere = False
    # What else the operator's program learns.
    facts = {}


class Unavailable(Refused):
    """The engine doesn't answer, or its Swarm has no leader."""

    elsewhere = True


class NotFound(Refused):
    """The engine doesn't have it."""


def ask(method, path, body=None, headers=None, timeout=60, **query):
    """Returns the engine's answer. Refuses with its message."""
    try:
        status, _, text = ask_engine(method, with_query(path, **query), body, headers, timeout)
    except OSError as error:
        raise Unavailable(f"the engine does not answer: {error}") from error
    if status >= 300:
        raise refusal(status, text)
    return json.loads(text) if text.strip() else {}


def exists(path):
    """Whether the engine has what is at this path of its API."""
    try:
        ask("GET", path)
        return True
    except NotFound:
        return False


def refusal(status, text):
    message = re.sub(r"^rpc error: .*? desc = ", "", message_of(text))
    return NotFound(message) if status == 404 else Unavailable(message) if status >= 500 else Refused(message)


def open_stream(method, path, body=None):
    """Starts a request whose connection then carries a container's streams. Returns it, and its first bytes."""
    stream = connect_engine(None)
    # With HTTP 1.0, the engine sends an output without splitting it into chunks.
    version, headers = "1.0", ""
    data = b""
    if method == "POST":
        data = json.dumps(body or {}).encode()
        version, headers = "1.1", f"Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: {len(data)}\r\n"
    words = f"{method} {path} HTTP/{version}\r\nHost: localhost\r\nContent-Type: application/json\r\n{headers}\r\n"
    stream.sendall(words.encode() + data)
    answer = b""
    while b"\r\n\r\n" not in answer:
        more = stream.recv(4096)
        if not more:
            raise Unavailable("the engine closed the connection to the container")
        answer += more
    head, _, rest = answer.partition(b"\r\n\r\n")
    status = int(head.split(b" ", 2)[1])
    if status < 300:
        return stream, rest
    length = int((re.search(rb"(?i)content-length: (\d+)", head) or [0, 0])[1])
    while len(rest) < length:
        more = stream.recv(4096)
        if not more:
            break
        rest += more
    raise refusal(status, rest)
