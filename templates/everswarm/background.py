"""Starts work that outlasts its command."""

import os
from typing import Callable


def in_background(work: Callable[[], object]) -> None:
    """Runs it in a process group of its own, without the command's streams, for whose end the agent would wait."""
    if os.fork() != 0:
        return
    try:
        os.setsid()
        for stream in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), stream)
        work()
    finally:
        os._exit(0)
