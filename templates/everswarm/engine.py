"""The client for the engine's API. The first argument of each program is the engine's socket."""

import http.client
import json
import socket
import sys
import time
import urllib.parse
from typing import Any, NamedTuple, Optional

Headers = Optional[dict[str, str]]


class Refused(OSError):
    """A request that can't be carried out. Any other OSError of this module means that the engine did not answer."""


class Answer(NamedTuple):
    status: int
    headers: list[tuple[str, str]]
    body: bytes

    def value(self) -> Any:
        """Returns the JSON of a successful read. The engine writes some empty lists as null."""
        if self.status != 200:
            raise Refused(message_of(self.body))
        try:
            return json.loads(self.body) or []
        except ValueError as error:
            raise OSError(error) from error


def message_of(body: bytes) -> str:
    """Returns the reason in the body of a refusal."""
    try:
        return str(json.loads(body)["message"])
    except (ValueError, KeyError, TypeError):
        return body.decode("utf-8", "replace")[:500] or "the engine gave no reason"


def connect_engine(seconds: Optional[float]) -> socket.socket:
    """Each use of the socket may wait so many seconds."""
    stream = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    stream.settimeout(seconds)
    stream.connect(sys.argv[1])
    return stream


def with_query(path: str, **query: Any) -> str:
    """Values that are no text, such as filters, become JSON."""
    words = {name: value if isinstance(value, str) else json.dumps(value) for name, value in query.items()}
    return f"{path}?{urllib.parse.urlencode(words)}" if words else path


def seconds_until(deadline: float) -> float:
    """The time-out for one of several requests that share a deadline on the monotonic clock."""
    return max(0.01, deadline - time.monotonic())


class Request:
    """Sends a request and doesn't wait for its answer, so the engine can work on many at once."""

    def __init__(self, method: str, path: str, body: Any = None, headers: Headers = None, seconds: float = 2) -> None:
        self.connection = http.client.HTTPConnection("localhost")
        self.connection.sock = connect_engine(seconds)
        data = None if body is None else json.dumps(body).encode()
        try:
            self.connection.request(method, path, data, {"Content-Type": "application/json", **(headers or {})})
        except http.client.HTTPException as error:
            raise OSError(error) from error

    def answer(self, seconds: float) -> Answer:
        try:
            self.connection.sock.settimeout(seconds)
            answer = self.connection.getresponse()
            return Answer(answer.status, answer.getheaders(), answer.read())
        except http.client.HTTPException as error:
            raise OSError(error) from error
        finally:
            self.connection.close()


def ask_engine(method: str, path: str, body: Any = None, headers: Headers = None, seconds: float = 60) -> Answer:
    """Returns the answer, regardless of its status."""
    return Request(method, path, body, headers, seconds).answer(seconds)


def read_engine(path: str, seconds: float = 60, **query: Any) -> Any:
    """Returns the JSON at a path, or raises Refused with the engine's message."""
    return ask_engine("GET", with_query(path, **query), seconds=seconds).value()
