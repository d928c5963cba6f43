"""Prints what would be lost with this machine's own disk. templates/README.md describes the lines.

Usage: copies.py <socket of the engine> <images to look for, with commas> <label for disposable data> <its value>
"""

import os
import sys
import time

from everswarm.engine import ask_engine, read_engine
from everswarm.report import needs_engine, print_list
from everswarm.reports.task_data import find_task_data
from everswarm.resources.containers import load_json, service_of
from everswarm.resources.isolation import isolate
from everswarm.swarm import SAVED, Json, seconds
from everswarm.time_limit import time_limit

MOST_LINES = 4096
# The controller waits twelve seconds for the answer.
SEARCH_SECONDS = 7
# A stopped container delays security updates only this long, because a person may have given its data up.
STOPPED_SECONDS = 14 * 86400


def has_local_data(volume: Json) -> bool:
    """A volume with options only mounts something else, such as a disk. An anonymous one belongs to one task."""
    is_anonymous = "com.docker.volume.anonymous" in (volume.get("Labels") or {})
    if volume.get("Driver") != "local" or volume.get("Options") or is_anonymous:
        return False
    try:
        with os.scandir(volume["Mountpoint"]) as entries:
            return any(entries)
    except OSError:
        return False


def is_stopped(listed: Json) -> bool:
    return listed.get("State") in ("created", "exited", "dead", "removing")


def find_left_data(container: Json, docker_directory: str, disposable: tuple[str, str]) -> list[Json]:
    """Finds the data that only a stopped container has, as after a crash or a release that couldn't search it."""
    is_recent = time.time() - seconds(container["State"]["FinishedAt"]) < STOPPED_SECONDS
    # session/copy_out.py writes this file when it copies a container's data to volumes.
    copy = load_json(f"{docker_directory}/everswarm-copy-{container['Id']}", {})
    if not is_recent or copy.get("state") == "done":
        return []
    found = find_task_data(container, docker_directory, disposable)
    return [{**one._asdict(), "stoppedContainer": container["Id"][:12]} for one in found if not one.source]


def list_task_data(containers: list[Json], disposable: tuple[str, str]) -> list[Json]:
    """If the time runs out, the list ends with a line that says so."""
    entries: list[Json] = []
    with time_limit(SEARCH_SECONDS):
        docker_directory = read_engine("/info", seconds=SEARCH_SECONDS)["DockerRootDir"] if containers else ""
        for listed in sorted(filter(service_of, containers), key=is_stopped):
            with isolate("search a task for data"):
                container = read_engine(f"/containers/{listed['Id']}/json", seconds=SEARCH_SECONDS)
                if is_stopped(listed):
                    found = find_left_data(container, docker_directory, disposable)
                else:
                    found = [one._asdict() for one in find_task_data(container, docker_directory, disposable)]
                entries += ({"data": {"service": service_of(listed), **one}} for one in found)
        return entries
    return [*entries, {"isUnfinished": True}]


def list_saved_volumes(volumes: list[Json], containers: list[Json]) -> list[Json]:
    """Once a service mounts a saved volume, that service says whether the data may be lost."""
    running = [container for container in containers if not is_stopped(container)]
    mounted = {mount.get("Name") for container in running for mount in container.get("Mounts") or []}
    names = [volume["Name"] for volume in volumes if SAVED in (volume.get("Labels") or {})]
    return [{"saved": name} for name in names if name not in mounted]


@needs_engine()
def main() -> None:
    volumes = list(filter(has_local_data, read_engine("/volumes", seconds=6).get("Volumes") or []))
    wanted = filter(None, sys.argv[2].split(","))
    images = [image for image in wanted if ask_engine("GET", f"/images/{image}/json", seconds=2).status == 200]
    entries = [*({"image": one} for one in images), *({"volume": one["Name"]} for one in volumes)]
    containers = read_engine("/containers/json?all=1", seconds=2)
    entries += [*list_saved_volumes(volumes, containers), *list_task_data(containers, (sys.argv[3], sys.argv[4]))]
    print_list("copies", entries, MOST_LINES)
