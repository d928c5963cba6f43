"""Connects an operator with a container, over the terminal of a Session Manager session. templates/README.md describes it.

Everything is encrypted between the operator's computer and this machine, so no log of sessions shows it.
"""

import base64
import json
import os
import select
import ssl
import struct
import subprocess
import time
import tty

GREETING = b"\neverswarm-terminal 1\n"
# An operator who sends nothing for so many seconds is gone. Connected ones send a sign of life every 15 s.
SILENCE = 60


class HungUp(Exception):
    """The operator or the connection is gone."""


def credentials():
    """A certificate for this connection alone. The operator only needs the key to be new. No disk ever has it."""
    words = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    words += ["-days", "2", "-subj", "/CN=everswarm", "-keyout", "/dev/stdout", "-out", "/dev/stdout"]
    made = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    with os.fdopen(os.memfd_create("certificate"), "wb") as file:
        file.write(made.stdout)
        file.flush()
        context.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
    return context


class Operator:
    """The other end of the terminal: TLS in lines of base64, and frames inside."""

    def __init__(self):
        context = credentials()
        tty.setraw(0)
        os.set_blocking(0, False)
        os.set_blocking(1, False)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing, server_side=True)
        self.line = b""
        self.plain = b""
        self.heard = time.monotonic()
        # What remains to be done when the conversation is over, however it ends.
        self.afterwards = []
        # What can't wait for the end of a slow write.
        self.meanwhile = lambda: None
        self.write(GREETING)
        while True:
            try:
                self.tls.do_handshake()
                break
            except ssl.SSLWantReadError:
                self.flush()
                self.receive(1)
            except ssl.SSLError as error:
                raise HungUp from error
        self.flush()

    def receive(self, seconds):
        """Reads what the terminal has, and waits so long if there is nothing."""
        if select.select([0], [], [], seconds)[0]:
            self.read()
        if time.monotonic() > self.heard + SILENCE:
            raise HungUp

    def read(self):
        try:
            data = os.read(0, 65_536)
        except BlockingIOError:
            return
        except OSError as error:
            raise HungUp from error
        if not data:
            raise HungUp
        self.heard = time.monotonic()
        *lines, self.line = (self.line + data).split(b"\n")
        for line in lines:
            self.incoming.write(base64.b64decode(line))

    def write(self, data):
        """Also reads meanwhile. Otherwise, both ends could wait for each other."""
        while data:
            self.meanwhile()
            ready, free, _ = select.select([0], [1], [], 0.1)
            if ready:
                self.read()
            if time.monotonic() > self.heard + SILENCE:
                raise HungUp
            try:
                data = data[os.write(1, data):] if free else data
            except BlockingIOError:
                pass
            except OSError as error:
                raise HungUp from error

    def flush(self):
        data = self.outgoing.read()
        if data:
            self.write(base64.b64encode(data) + b"\n")

    def has_more(self):
        """Whether frames may wait that the terminal no longer announces."""
        return self.incoming.pending > 0

    def frames(self, seconds=0):
        """Returns the frames that have arrived, as pairs of kind and content. Waits so long if there are none."""
        self.receive(0 if self.has_more() else seconds)
        while True:
            try:
                data = self.tls.read(65_536)
            except ssl.SSLWantReadError:
                break
            except ssl.SSLError as error:
                raise HungUp from error
            if not data:
                raise HungUp
            self.plain += data
        self.flush()
        found, at = [], 0
        while len(self.plain) >= at + 5:
            kind, length = struct.unpack_from(">cI", self.plain, at)
            if len(self.plain) < at + 5 + length:
                break
            found.append((kind.decode("latin-1"), self.plain[at + 5:at + 5 + length]))
            at += 5 + length
        self.plain = self.plain[at:]
        return found

    def send(self, kind, content=b""):
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        self.tls.write(struct.pack(">cI", kind.encode(), len(data)) + data)
        self.flush()
