"""Tells the other machines which tasks are shutting down.

With IPVS, every engine stops sending connections to such a task as soon as Docker's gossip arrives, and the task gets
SIGTERM two seconds later. But a machine with only the ingress network can't read that from its engine. So those that
can read it pass it on. Source: `Shutdown` in daemon/cluster/executor/container/controller.go of moby/moby
"""

import contextlib
import select
import socket
import time
from collections.abc import Iterable

PORT = 7947
# A machine repeats its message in each round.
KEPT_SECONDS = 5


class Gossip:
    def __init__(self) -> None:
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("", PORT))
        self.heard_at: dict[str, float] = {}

    def tell(self, stopping: set[str], peers: Iterable[str]) -> None:
        if not stopping:
            return
        for peer in peers:
            # A machine that is cut off misses Docker's gossip, too.
            with contextlib.suppress(OSError):
                self.socket.sendto(" ".join(stopping).encode(), socket.MSG_DONTWAIT, (peer, PORT))

    def listen(self, seconds: float, wakeup: socket.socket) -> set[str]:
        """Returns the names of the stopping tasks after this time, or as soon as there is a new one.

        It also returns as soon as `wakeup` is readable.
        """
        now = time.monotonic()
        self.heard_at = {name: at for name, at in self.heard_at.items() if now - at < KEPT_SECONDS}
        known, end = len(self.heard_at), now + seconds
        while self.socket in select.select([self.socket, wakeup], [], [], max(0, end - time.monotonic()))[0]:
            self.heard_at.update(dict.fromkeys(self.socket.recv(1 << 16).decode().split(), time.monotonic()))
            if len(self.heard_at) > known:
                end = now
        return set(self.heard_at)
