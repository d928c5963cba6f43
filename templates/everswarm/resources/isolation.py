"""Keeps the failure of one part of the monitor away from its other parts."""

import contextlib
import sys
from typing import Iterator

# The monitor repeats its work every few seconds, so it logs a part's error only if the error is another than before.
last_errors: dict[str, str] = {}


@contextlib.contextmanager
def isolate(part: str) -> Iterator[None]:
    """Logs any error and continues after the block, because a new Docker can omit any field that the block reads."""
    try:
        yield
    except Exception as error:
        if last_errors.get(part) != repr(error):
            last_errors[part] = repr(error)
            with contextlib.suppress(OSError):
                print(f"failed to {part}: {error!r}", file=sys.stderr)
