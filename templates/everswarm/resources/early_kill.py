"""Asks the kernel to kill a process when the machine stalls for lack of memory.

By itself, the kernel kills nothing while it can still drop a cached file. During a slow leak it keeps dropping the code
of running programs and reading it again, which can go on for hours. The kernel still chooses the victim: kill_order.py
Sources: Documentation/accounting/psi.rst and Documentation/admin-guide/sysrq.rst in Linux
"""

import contextlib
import re
from typing import NamedTuple, Optional

from everswarm.resources.containers import read_counters, read_text
from everswarm.resources.running_tasks import Kernel

# The memory is exhausted when less than this share is available, cached files included. The amount has bounds, because
# the code of the running programs takes about the same room on a small machine as on a large one.
EXHAUSTED_SHARE = 0.02
MIN_EXHAUSTED_KIB = 32 << 10
MAX_EXHAUSTED_KIB = 128 << 10
# The time between two readings counts as pressure if processes have waited for memory during this share of it.
PRESSURE_SHARE = 0.1
# The pressure is lasting if it fills PRESSURE_SECONDS of the last EVIDENCE_SECONDS.
EVIDENCE_SECONDS = 10
PRESSURE_SECONDS = 4


class PressureReading(NamedTuple):
    at: float
    # Both count since the boot.
    stalled_seconds: float
    kills: int


def is_memory_exhausted(kernel: Kernel) -> bool:
    memory = read_counters(f"{kernel.proc}/meminfo")
    if "MemAvailable" not in memory:
        return False
    # Kernels for ARM set up to 64 MiB aside for devices. They count that as available, but can't use it themselves.
    usable = memory["MemAvailable"] - memory.get("CmaFree", 0)
    return usable < min(MAX_EXHAUSTED_KIB, max(MIN_EXHAUSTED_KIB, EXHAUSTED_SHARE * memory["MemTotal"]))


def read_pressure(kernel: Kernel, now: float) -> Optional[PressureReading]:
    """Reads the line `some`, because `full` stays at zero while any process keeps the processors busy."""
    match = re.search(r"^some .*total=(\d+)", read_text(f"{kernel.proc}/pressure/memory"), re.MULTILINE)
    if match is None:
        return None
    return PressureReading(now, int(match[1]) / 1e6, read_counters(f"{kernel.proc}/vmstat").get("oom_kill", 0))


def is_pressure_lasting(readings: list[PressureReading]) -> bool:
    steps = [(new.at - old.at, new.stalled_seconds - old.stalled_seconds) for old, new in zip(readings, readings[1:])]
    under_pressure = sum(seconds for seconds, stalled in steps if stalled >= PRESSURE_SHARE * seconds)
    return readings[-1].at - readings[0].at >= EVIDENCE_SECONDS and under_pressure >= PRESSURE_SECONDS


class EarlyKill:
    """Pressure alone proves nothing, because a service at its own limit and a busy database cause pressure too."""

    def __init__(self, kernel: Kernel) -> None:
        self.kernel = kernel
        # During all of these readings, the memory was exhausted and no process was killed.
        self.readings: list[PressureReading] = []

    def check(self, now: float) -> None:
        """Call this about once a second."""
        reading = read_pressure(self.kernel, now) if is_memory_exhausted(self.kernel) else None
        if reading is None:
            self.readings = []
            return
        self.readings = [one for one in self.readings if one.kills == reading.kills] + [reading]
        while len(self.readings) > 1 and now - self.readings[1].at >= EVIDENCE_SECONDS:
            del self.readings[0]
        if is_pressure_lasting(self.readings):
            self.readings = []
            # A kernel without this file kills later, by itself.
            with contextlib.suppress(OSError), open(f"{self.kernel.proc}/sysrq-trigger", "wb") as trigger:
                trigger.write(b"f")
