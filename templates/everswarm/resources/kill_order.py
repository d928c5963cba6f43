"""Tells the kernel which processes to kill first when the machine runs out of memory.

The kernel kills the process with the highest score. A score is the process's share of the machine's memory, in
thousandths, plus its `oom_score_adj`. So a process with 1000 always goes before one with 0.
Source: proc_pid_oom_score_adj(5)
"""

import contextlib
import glob
import math

from everswarm.resources.agent_processes import find_foreign_commands
from everswarm.resources.containers import read_text
from everswarm.resources.running_tasks import Kernel, RunningTask

OTHER_SERVICE = 1000
FOREIGN_COMMAND = 1000
DATABASE = 0
# Each of our documents gives itself this value, and its processes inherit it: partials/own-program.sh.hbs
OWN_DOCUMENT = -899
# Not -1000, because a command has the agent's value in its first moment, and the kernel must be able to kill it.
SYSTEM = -900
ENGINE_UNITS = ("docker.service", "containerd.service")
AGENT_UNITS = ("*amazon-ssm-agent.service",)


def adjustment_above_databases(tasks: list[RunningTask], total_memory: int) -> int:
    """Returns a value that is just high enough to put any process before the known databases of this machine."""
    largest = max((task.memory for task in tasks if task.is_database), default=0)
    return min(OTHER_SERVICE, 100 * math.ceil(10 * largest / total_memory) + 100)


def adjustment_for(task: RunningTask, above_databases: int) -> int:
    """A service with a volume may be a database that we don't know, so it goes after the services without one."""
    if task.is_database:
        return DATABASE
    return above_databases if task.has_named_volume else OTHER_SERVICE


def read_adjustment(kernel: Kernel, process: str) -> int:
    return int(read_text(f"{kernel.proc}/{process}/oom_score_adj") or 0)


def write_adjustment(kernel: Kernel, process: str, value: int) -> None:
    """Does nothing if the process has ended, or if root lacks CAP_SYS_RESOURCE, which a negative value needs."""
    with contextlib.suppress(OSError), open(f"{kernel.proc}/{process}/oom_score_adj", "w", encoding="ascii") as file:
        file.write(str(value))


def rank_tasks(kernel: Kernel, tasks: list[RunningTask], total_memory: int) -> None:
    """A process that a task starts later inherits the value of its parent."""
    above_databases = adjustment_above_databases(tasks, total_memory)
    for task in tasks:
        if task.has_own_score:
            continue
        wanted = adjustment_for(task, above_databases)
        for process in task.processes:
            if read_adjustment(kernel, process) != wanted:
                write_adjustment(kernel, process, wanted)


def find_process_lists(kernel: Kernel, units: tuple[str, ...]) -> list[str]:
    """With version 1 of cgroups, systemd has a hierarchy of its own."""
    slices = (f"{kernel.cgroups}/system.slice", f"{kernel.cgroups}/systemd/system.slice")
    return [path for one in slices for unit in units for path in glob.glob(f"{one}/{unit}/cgroup.procs")]


def read_processes(process_lists: list[str]) -> list[str]:
    return [process for path in process_lists for process in read_text(path).split()]


def rank_agent_processes(kernel: Kernel, processes: list[str]) -> None:
    """A person's command inherits the agent's value, and would otherwise outlive the databases."""
    values = {process: read_adjustment(kernel, process) for process in processes}
    documents = {process for process, value in values.items() if value == OWN_DOCUMENT}
    foreign = find_foreign_commands(kernel, processes, documents)
    for process, value in values.items():
        wanted = FOREIGN_COMMAND if process in foreign else min(value, SYSTEM)
        # The value is read again, because a document that has just started may have set it meanwhile.
        if value != wanted and read_adjustment(kernel, process) != OWN_DOCUMENT:
            write_adjustment(kernel, process, wanted)


def protect_system(kernel: Kernel) -> None:
    """The controller needs Docker and the SSM agent to repair the machine. Containers don't inherit their value."""
    for process in read_processes(find_process_lists(kernel, ENGINE_UNITS)):
        if read_adjustment(kernel, process) > SYSTEM:
            write_adjustment(kernel, process, SYSTEM)
    rank_agent_processes(kernel, read_processes(find_process_lists(kernel, AGENT_UNITS)))
