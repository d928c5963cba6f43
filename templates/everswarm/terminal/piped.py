"""Gives the command of a one-off task an input that can end.

The engine never closes the input of a task, because Swarm has no `StdinOnce`. It does close that of an `exec`. So the
task begins as a shell that waits, and an `exec` holds a pipe. The shell then becomes the command, with that pipe as its
input. A named pipe would not do: a command that opens /dev/stdin after the writer has closed it would wait forever.
Source: `CopyStreams` in container/stream/attach.go of https://github.com/moby/moby
"""

import json
import re
import shlex
import socket
from typing import Any

from everswarm.terminal.calls import NotFound, Refused, ask, open_stream

SHELL = "/bin/sh"
# The container's label with the entrypoint of its service, as JSON. An empty list means that of the image.
ENTRYPOINT = "everswarm.entrypoint"


class NoShell(Refused):
    """The image has no shell, so the command has not begun."""

    facts = {"lacksShell": True}


def as_waiting_shell(container: dict[str, Any]) -> dict[str, Any]:
    """Changes a container's spec, so that its command begins only with `begin_with_pipe`."""
    labels = {ENTRYPOINT: json.dumps(container.get("Command") or [])}
    return {**container, "Command": [SHELL, "-s", "--"], "Labels": labels}


def begin_with_pipe(path: str) -> tuple[socket.socket, socket.socket]:
    """Begins the command. Returns the connection to its input, and one that must only stay open."""
    try:
        pipe, holder = hold_pipe(path)
    except Refused as error:
        try:
            ask("HEAD", f"{path}/archive?path={SHELL}")
        except NotFound:
            raise NoShell(f"the image has no {SHELL}") from error
        except Refused:
            # The container's own error says more.
            pass
        raise Refused(ask("GET", path + "/json")["State"].get("Error") or str(error)) from error
    line = f'exec {shlex.join(words_before_command(path))} "$@" < /proc/{holder}/fd/0\n'
    shell, _ = open_stream("POST", path + "/attach?stream=1&stdin=1")
    shell.sendall(line.encode())
    return pipe, shell


def hold_pipe(path: str) -> tuple[socket.socket, int]:
    """Starts a process that never reads its input. Returns the connection to that, and the process's number."""
    command = [SHELL, "-c", "echo $$; kill -STOP $$"]
    made = ask("POST", path + "/exec", {"AttachStdin": True, "AttachStdout": True, "Cmd": command})
    pipe, answer = open_stream("POST", f"/exec/{made['Id']}/start", {"Detach": False, "Tty": False})
    # The engine puts eight bytes before the output.
    while not answer[8:].endswith(b"\n") and (more := pipe.recv(4096)):
        answer += more
    said = answer[8:].decode("utf-8", "replace").strip()
    if not said.isdigit():
        raise Refused(f"the command can't get its input: {said or 'its container has ended'}")
    return pipe, int(said)


def words_before_command(path: str) -> list[str]:
    """What the engine would have put before the task's arguments."""
    container = ask("GET", path + "/json")
    config = container["Config"]
    words = json.loads(config["Labels"][ENTRYPOINT])
    if not words:
        image = ask("GET", f"/images/{container['Image']}/json")["Config"]
        words = (image.get("Entrypoint") or []) + ([] if config.get("Cmd") else image.get("Cmd") or [])
    # Debian's shell drops variables with names such as `discovery.type`.
    dropped = [one for one in config.get("Env") or [] if "=" in one and not re.match(r"[A-Za-z_]\w*=", one, re.ASCII)]
    return (["env", "--", *dropped] if dropped else []) + ([] if words == [""] else list(words))
