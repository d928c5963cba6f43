"""Runs the program on descriptor 3, and keeps its compiled code for the next run.

Usage: compile_once.py <file for the code> <private directory on the same file system> <further arguments>
The program gets all arguments but the first. docs/decisions/0038-a-session-agrees-on-its-key.md has the reasons.
"""

import contextlib
import gc
import marshal
import os
import sys
from types import CodeType


def compiled(source: bytes, place: str, directory: str) -> CodeType:
    # The file begins with all that its code depends on.
    origin = sys.version.encode() + b"\0" + source + b"\0"
    with contextlib.suppress(OSError, EOFError, ValueError, TypeError), open(place, "rb") as kept:
        facts = os.fstat(kept.fileno())
        if facts.st_uid == os.geteuid() and facts.st_mode & 0o022 == 0 and kept.read(len(origin)) == origin:
            code: CodeType = marshal.loads(kept.read())
            return code
    code = compile(source, "<program>", "exec")
    draft = os.path.join(directory, f"compiled-{os.getpid()}")
    try:
        with open(draft, "xb") as file:
            file.write(origin + marshal.dumps(code))
        os.replace(draft, place)
    except OSError:
        # On a full disk, the program needs the room more.
        with contextlib.suppress(OSError):
            os.unlink(draft)
    return code


# A request is short. Without this, Python looks for garbage dozens of times while it imports.
gc.set_threshold(100_000)
# The program speaks HTTP only on Unix sockets, and `http.client` works without this costly module.
sys.modules["ssl"] = None  # type: ignore[assignment]
with open(3, "rb") as given:
    program = compiled(given.read(), sys.argv.pop(1), sys.argv[1])
exec(program, {"__name__": "__main__"})
# The operator waits for the exit, at which Python would look through all objects.
gc.freeze()
