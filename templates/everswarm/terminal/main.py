"""Serves one operator.

Usage: main.py <socket of the engine>
"""

import json
import os
import signal
import traceback

from everswarm.terminal.calls import Refused
from everswarm.terminal.connection import HungUp, Operator
from everswarm.terminal.examine import examine
from everswarm.terminal.execute import execute
from everswarm.terminal.forward import forward
from everswarm.terminal.once import attach, once
from everswarm.terminal.removal import remove_once

ACTIONS = {
    "execute": execute, "once": once, "attach": attach, "remove": remove_once, "examine": examine, "forward": forward,
}


def serve(operator):
    first = []
    while not first:
        first = operator.frames(1)
    request = json.loads(first[0][1])
    try:
        ACTIONS[request["action"]](operator, request)
    except Refused as error:
        operator.send("F", {"refused": str(error), "elsewhere": error.elsewhere, **error.facts})
    except HungUp:
        raise
    except Exception:
        operator.send("F", {"refused": traceback.format_exc(), "elsewhere": False})


def hang_up(*_):
    raise HungUp


def converse(conversation):
    """Serves the operator, and then does what remains, without the terminal."""
    signal.signal(signal.SIGTERM, hang_up)
    afterwards = []
    try:
        operator = Operator()
        afterwards = operator.afterwards
        serve(operator)
    except HungUp:
        pass
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    nothing = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(nothing, stream)
    os.close(conversation)
    for duty in afterwards:
        try:
            duty()
        except Refused:
            pass


def main():
    # The agent kills the process that it started, and the terminal then sends HUP. The other process can still clean up.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    waiting, conversation = os.pipe()
    if os.fork() == 0:
        os.close(waiting)
        converse(conversation)
    else:
        os.close(conversation)
        os.read(waiting, 1)
