"""Runs on each machine with tasks, as the unit everswarm-monitor. The document `monitor` installs it.

It ranks the processes for the kernel's OOM killer, asks for a kill when the machine stalls, records the kills, measures
the logs, starts the cleanup when the disk fills up, turns on TCP keepalive for the tasks' connections, and closes
Docker's connections to dead managers.

Usage: monitor.py <socket of the engine> <run directory> <state directory> <the engine's data>
"""

import contextlib
import os
import pathlib
import select
import shutil
import socket
import subprocess
import sys
import threading
import time
from typing import Optional

from everswarm.connections.dead_managers import watch_managers
from everswarm.connections.keepalive import watch_connections
from everswarm.engine import connect_engine, read_engine, with_query
from everswarm.resources.containers import ENGINE_TIMEOUT, read_text
from everswarm.resources.early_kill import EarlyKill
from everswarm.resources.isolation import isolate
from everswarm.resources.kill_order import (
    AGENT_UNITS, find_process_lists, protect_system, rank_agent_processes, rank_tasks, read_processes,
)
from everswarm.resources.log_meter import LogMeter
from everswarm.resources.memory_kills import KillRecorder, take_sample
from everswarm.resources.running_tasks import Kernel, TaskReader

MEMORY_CHECK_SECONDS = 2
# A command can fill the memory within a second, and has the agent's protection until the monitor sees it.
COMMAND_CHECKS_PER_SECOND = 10
DISK_CHECK_SECONDS = 20
FULL_SHARE = 0.8


def is_engine_running(kernel: Kernel) -> bool:
    """A connection to the socket of a stopped engine would start the engine."""
    process = read_text(f"{os.path.dirname(sys.argv[1])}/docker.pid").strip()
    return process.isdigit() and os.path.exists(f"{kernel.proc}/{process}")


class ContainerStarts:
    """Ends the monitor's pause when a container starts, because a task can fill the memory in its first seconds."""

    def __init__(self) -> None:
        self.events: Optional[socket.socket] = None

    def subscribe(self) -> None:
        if self.events is None:
            path = with_query("/events", filters={"type": ["container"], "event": ["start"]})
            self.events = connect_engine(ENGINE_TIMEOUT)
            self.events.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())

    def wait(self, timeout: float) -> None:
        if self.events is None:
            time.sleep(timeout)
        elif select.select([self.events], [], [], timeout)[0] and not self.receive(self.events):
            self.events.close()
            self.events = None
            time.sleep(timeout)

    @staticmethod
    def receive(events: socket.socket) -> bytes:
        with contextlib.suppress(OSError):
            return events.recv(1 << 16)
        return b""


def is_under_pressure(docker_directory: str) -> bool:
    """The next release needs room for its image twice, because Docker downloads a layer before it unpacks the layer."""
    disk = shutil.disk_usage(docker_directory)
    if disk.used > FULL_SHARE * (disk.used + disk.free):
        return True
    return any(disk.free < 2 * image["Size"] for image in read_engine("/images/json", ENGINE_TIMEOUT))


class DiskWatch:
    """Runs the cleanup in a process of its own, so that a slow disk never delays the work on memory."""

    def __init__(self, run_directory: str, docker_directory: str) -> None:
        self.run_directory = run_directory
        self.docker_directory = docker_directory
        self.cleanup: Optional[subprocess.Popen[bytes]] = None
        self.next_check = 0.0

    def check(self, now: float) -> None:
        if now < self.next_check:
            return
        self.next_check = now + DISK_CHECK_SECONDS
        # While this file is fresh, programs/images.py doesn't prune. Its pruning would take the previous images too.
        with contextlib.suppress(OSError):
            pathlib.Path(f"{self.run_directory}/docker/pulled").touch()
        is_cleaning = self.cleanup is not None and self.cleanup.poll() is None
        if not is_cleaning and is_under_pressure(self.docker_directory):
            program, *arguments = sys.argv
            self.cleanup = subprocess.Popen(["nice", sys.executable, "-IS", program, "resources.cleanup", *arguments])


def watch_pressure(kernel: Kernel) -> None:
    early_kill = EarlyKill(kernel)
    while True:
        with isolate("check the pressure on the memory"):
            early_kill.check(time.monotonic())
        time.sleep(1)


def watch_commands(kernel: Kernel) -> None:
    known: list[str] = []
    while True:
        with isolate("protect Docker and the SSM agent"):
            protect_system(kernel)
        process_lists = find_process_lists(kernel, AGENT_UNITS)
        for _ in range(MEMORY_CHECK_SECONDS * COMMAND_CHECKS_PER_SECOND):
            time.sleep(1 / COMMAND_CHECKS_PER_SECOND)
            processes = read_processes(process_lists)
            if processes != known:
                with isolate("rank the SSM agent's commands"):
                    rank_agent_processes(kernel, processes)
            known = processes


def main() -> None:
    run_directory, _, docker_directory = sys.argv[2:5]
    kernel = Kernel()
    reader, recorder = TaskReader(kernel), KillRecorder(kernel, run_directory)
    starts, disk = ContainerStarts(), DiskWatch(run_directory, docker_directory)
    log_meter = LogMeter(run_directory, docker_directory)
    # These must not wait for the engine, which stalls together with the machine.
    watches = [
        lambda: watch_pressure(kernel),
        lambda: watch_commands(kernel),
        lambda: watch_connections(kernel.proc, run_directory, lambda: reader.containers.values()),
        watch_managers,
    ]
    threads = [threading.Thread(target=watch, daemon=True) for watch in watches]
    for thread in threads:
        thread.start()
    # If a thread has failed, the monitor ends, and systemd starts it again.
    while all(thread.is_alive() for thread in threads):
        if not is_engine_running(kernel):
            time.sleep(MEMORY_CHECK_SECONDS)
            continue
        # A step also fails if the engine doesn't answer. The next round asks again.
        with isolate("subscribe to the starts of containers"):
            starts.subscribe()
        with isolate("list the tasks"):
            reader.refresh()
        with isolate("measure the memory"):
            sample = take_sample(kernel, reader.read(), time.monotonic())
            with isolate("rank the tasks"):
                rank_tasks(kernel, sample.tasks, sample.total)
            with isolate("record the kills"):
                recorder.update(sample)
        with isolate("check the disk"):
            disk.check(time.monotonic())
        with isolate("measure the logs"):
            log_meter.update(reader.containers, time.monotonic())
        starts.wait(MEMORY_CHECK_SECONDS)
