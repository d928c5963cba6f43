"""Passes a container's streams between the engine and the operator."""

import json
import select
import selectors
import socket
import struct

# One direction sends at most so many bytes that the other end has not passed on.
WINDOW = 262_144
# So many bytes travel together.
MOST_TOGETHER = 32_768


class Streams:
    """Passes bytes on until the command has ended and the operator has confirmed all its output.

    exit_code: returns the exit code, or None while the command runs
    quiet: after its end and so many more seconds without output, a command counts as complete
    """

    def __init__(self, operator, opened, request, exit_code, quiet=10):
        self.operator, (self.stream, self.output) = operator, opened
        self.is_raw, self.has_input = request["tty"], request["input"]
        self.exit_code, self.quiet = exit_code, quiet
        # Where the input goes.
        self.sink = self.stream
        self.input = b""
        self.room = WINDOW
        self.is_over = False
        self.resize = lambda size: None
        self.signal = lambda name: None
        # How many bytes may wait here for a slow operator.
        self.most_ahead = lambda: 0
        operator.meanwhile = self.read_ahead

    def run(self):
        """Returns the exit code."""
        self.stream.setblocking(False)
        self.sink.setblocking(False)
        code, idle, pause = None, 0, 0.02
        with selectors.DefaultSelector() as selector:
            selector.register(0, selectors.EVENT_READ)
            while True:
                if code is None and (self.is_over or idle > 0):
                    code = self.exit_code()
                    # The command may have written since the last read.
                    idle = 0
                self.is_over = self.is_over or idle >= self.quiet
                if self.room <= 0:
                    self.read_ahead()
                self.pass_output()
                # The session ends with this program, and what is still on its way can get lost then.
                if code is not None and self.is_over and not self.output and self.room >= WINDOW:
                    return code
                reads = selectors.EVENT_READ if not self.is_over and self.room > 0 else 0
                writes = selectors.EVENT_WRITE if self.input else 0
                if self.sink is self.stream:
                    watch(selector, self.stream, reads | writes)
                else:
                    watch(selector, self.stream, reads)
                    watch(selector, self.sink, writes)
                # The engine knows the exit code a moment after the last output.
                pause = min(1, 2 * pause) if self.is_over else pause
                wait = 0 if self.operator.has_more() else 1 if reads else pause if self.is_over else 0.1
                events = selector.select(wait)
                # An operator who reads slowly doesn't make the command quiet.
                idle = idle + 1 if wait == 1 and not events and reads else 0
                for key, ready in events:
                    if key.fileobj is self.sink and ready & selectors.EVENT_WRITE:
                        self.pass_input()
                    if key.fileobj is self.stream and ready & selectors.EVENT_READ:
                        self.read()
                self.hear()

    def read_ahead(self):
        def is_waiting(seconds):
            return not self.is_over and select.select([self.stream], [], [], seconds)[0]

        most = self.most_ahead() if is_waiting(0) else 0
        # The engine needs a moment to fill the socket again.
        while len(self.output) < most and is_waiting(0.1):
            self.read()

    def read(self):
        try:
            data = self.stream.recv(65_536)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        self.output += data
        self.is_over = not data

    def pass_output(self):
        """Without a terminal, the engine sends both outputs in frames of its own."""
        at = 0
        while self.room > 0 and len(self.output) > at:
            if self.is_raw:
                data = self.output[at:at + MOST_TOGETHER]
                at += len(data)
                self.tell("O", data)
                continue
            end, kind, parts = at, None, []
            while len(self.output) >= end + 8 and end - at < MOST_TOGETHER:
                source, length = struct.unpack_from(">BxxxI", self.output, end)
                if len(self.output) < end + 8 + length or kind not in (None, source):
                    break
                kind = source
                parts.append(self.output[end + 8:end + 8 + length])
                end += 8 + length
            if kind is None:
                # The rest of this frame has not arrived. It never will if the stream is over.
                at = len(self.output) if self.is_over else at
                break
            at = end
            self.tell("X" if kind == 2 else "O", b"".join(parts))
        self.output = self.output[at:]

    def tell(self, kind, data):
        self.room -= len(data)
        self.operator.send(kind, data)

    def hear(self):
        for kind, content in self.operator.frames():
            if kind == "I":
                self.input += content
                self.pass_input()
            elif kind == "E":
                self.has_input = False
                self.pass_input()
            elif kind == "C":
                self.room += int(content)
            elif kind == "W":
                self.resize(json.loads(content))
            elif kind == "S":
                self.signal(content.decode())

    def pass_input(self):
        try:
            sent = self.sink.send(self.input) if self.input else 0
        except BlockingIOError:
            return
        except OSError:
            # The command has closed its input.
            sent = len(self.input)
        self.input = self.input[sent:]
        if sent:
            self.operator.send("C", str(sent).encode())
        if not self.input and not self.has_input:
            try:
                self.sink.shutdown(socket.SHUT_WR)
            except OSError:
                pass


def watch(selector, stream, events):
    known = selector.get_map().get(stream.fileno())
    if events == 0:
        if known:
            selector.unregister(stream)
    elif known is None:
        selector.register(stream, events)
    elif known.events != events:
        selector.modify(stream, events)
