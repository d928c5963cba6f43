"""Ends a search in time for the command's answer."""

import contextlib
import signal
from typing import Iterator


class OutOfTime(BaseException):
    """Derives from `BaseException`, so that the handlers for a failed request don't catch it."""


@contextlib.contextmanager
def time_limit(limit: int) -> Iterator[None]:
    """Leaves the block after so many seconds, whatever it waits for."""
    def interrupt(*_: object) -> None:
        raise OutOfTime()

    signal.signal(signal.SIGALRM, interrupt)
    with contextlib.suppress(OutOfTime):
        signal.alarm(limit)
        try:
            yield
        finally:
            signal.alarm(0)
