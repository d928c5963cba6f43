"""Reads which cgroups wait for memory, and which of them wait only because they are at their own limit.

Sources: `memory.events` in Documentation/admin-guide/cgroup-v2.rst, and Documentation/accounting/psi.rst in Linux
"""

import os
import re
from typing import NamedTuple, Optional

from everswarm.resources.containers import read_counters, read_text
from everswarm.resources.running_tasks import Kernel

# Version 2 of cgroups writes `max` for no limit, and version 1 a number that is larger than this.
NO_LIMIT = 1 << 62
LIMIT_FILES = ("memory.max", "memory.high", "memory.limit_in_bytes")


class CgroupPressure(NamedTuple):
    """Both numbers count since the cgroup was created."""

    # None with version 1 of cgroups, which measures only the pressure of the whole machine.
    stalled_seconds: Optional[float]
    limit_hits: int


def read_stalled_seconds(path: str) -> Optional[float]:
    """Reads the line `some`, because `full` stays at zero while any process keeps the processors busy."""
    match = re.search(r"^some .*total=(\d+)", read_text(path), re.MULTILINE)
    return int(match[1]) / 1e6 if match else None


def has_limit(cgroup: str) -> bool:
    limits = (read_text(f"{cgroup}/{name}").strip() for name in LIMIT_FILES)
    return any(limit.isdigit() and int(limit) < NO_LIMIT for limit in limits)


def count_limit_hits(cgroup: str) -> int:
    events = read_counters(f"{cgroup}/memory.events")
    return events.get("max", 0) + events.get("high", 0) + int(read_text(f"{cgroup}/memory.failcnt") or 0)


def read_cgroup_pressures(kernel: Kernel) -> dict[str, CgroupPressure]:
    """Returns cgroups that don't contain each other, because a cgroup's pressure includes that of its children."""
    version_1 = f"{kernel.cgroups}/memory"
    pressures = {}
    for cgroup, children, _ in os.walk(version_1 if os.path.isdir(version_1) else kernel.cgroups):
        if children and not has_limit(cgroup):
            continue
        # The children wait for this cgroup's limit too, but don't count its hits.
        children.clear()
        pressures[cgroup] = CgroupPressure(read_stalled_seconds(f"{cgroup}/memory.pressure"), count_limit_hits(cgroup))
    return pressures
