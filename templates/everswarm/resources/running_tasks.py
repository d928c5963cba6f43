"""Reads the processes and the memory of the running tasks from their cgroups, with version 1 and 2."""

import re
from typing import NamedTuple, Optional

from everswarm.engine import read_engine
from everswarm.resources.containers import ENGINE_TIMEOUT, inspect_container, read_counters, read_text, service_of
from everswarm.resources.isolation import isolate
from everswarm.resources.signs import DATABASE_IMAGE, DATABASE_PROCESS
from everswarm.swarm import Json


class Kernel(NamedTuple):
    """Where the kernel shows its state."""

    proc: str = "/proc"
    cgroups: str = "/sys/fs/cgroup"


class RunningTask(NamedTuple):
    container_id: str
    service: str
    processes: list[str]
    # Bytes that the kernel can free only by killing a process. Cached files don't count.
    memory: int
    limit: Optional[int]
    is_database: bool
    has_named_volume: bool
    # True if the Compose file sets `oom_score_adj`.
    has_own_score: bool


def memory_cgroup_of(kernel: Kernel, process: int) -> Optional[str]:
    """If both versions of cgroups are mounted, version 1 has the memory controller."""
    lines = read_text(f"{kernel.proc}/{process}/cgroup")
    for pattern, root in ((r"^\d+:memory:(.*)", f"{kernel.cgroups}/memory"), (r"^0::(.*)", kernel.cgroups)):
        match = re.search(pattern, lines, re.MULTILINE)
        if match:
            return root + match[1]
    return None


def memory_in(cgroup: str) -> int:
    counters = read_counters(f"{cgroup}/memory.stat")
    if "total_rss" in counters:
        return counters["total_rss"] + counters.get("total_shmem", 0)
    return counters.get("anon", 0) + counters.get("shmem", 0)


def limit_of(container: Json) -> Optional[int]:
    return container["HostConfig"].get("Memory") or None


def runs_database(kernel: Kernel, container: Json, processes: list[str]) -> bool:
    """The name of a process also shows a database in an image that its owner has built and named."""
    names = (read_text(f"{kernel.proc}/{process}/comm").strip() for process in processes)
    is_known_image = re.search(DATABASE_IMAGE, container["Config"]["Image"]) is not None
    return is_known_image or any(re.fullmatch(DATABASE_PROCESS, name) for name in names)


def describe_task(kernel: Kernel, container: Json) -> Optional[RunningTask]:
    """Returns None if the task has just ended."""
    cgroup = memory_cgroup_of(kernel, container["State"]["Pid"])
    # The kernel may have given the number of an ended process to another program.
    if cgroup is None or container["Id"] not in cgroup:
        return None
    processes = read_text(f"{cgroup}/cgroup.procs").split()
    volumes = [one for one in container["HostConfig"].get("Mounts") or [] if one["Type"] == "volume"]
    return RunningTask(
        container_id=container["Id"],
        service=service_of(container),
        processes=processes,
        memory=memory_in(cgroup),
        limit=limit_of(container),
        is_database=runs_database(kernel, container, processes),
        has_named_volume=any(one.get("Source") and not one.get("ReadOnly") for one in volumes),
        has_own_score=bool(container["HostConfig"].get("OomScoreAdj")),
    )


class TaskReader:
    """Remembers the containers, so that the monitor keeps working while the engine is too slow to answer."""

    def __init__(self, kernel: Kernel) -> None:
        self.kernel = kernel
        self.containers: dict[str, Json] = {}

    def refresh(self) -> None:
        """Asks the engine which tasks run. Raises OSError if the engine doesn't answer."""
        ids = [one["Id"] for one in read_engine("/containers/json", ENGINE_TIMEOUT) if service_of(one)]
        inspected = (self.containers.get(one) or inspect_container(one) for one in ids)
        self.containers = {one["Id"]: one for one in inspected if one and one["State"]["Pid"]}

    def read(self) -> list[RunningTask]:
        tasks = []
        for container in self.containers.values():
            with isolate("describe a task"):
                tasks.append(describe_task(self.kernel, container))
        return [task for task in tasks if task]
