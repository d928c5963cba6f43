"""Finds the data that the running tasks of this machine keep without a disk, and would lose in a refresh (Safety 24).

A machine knows neither the project nor the other tasks, and a false find delays security updates. So only evident data
counts: a database, and a file in a folder for data that a task has written after its start.
"""

import os
import re
from typing import Iterator, NamedTuple

from everswarm.resources.signs import SIGNS, TOOL_FOLDER
from everswarm.session.layers import layers_of, own_data, written_below
from everswarm.session.look import has_content, has_host_folder, in_volume, is_database, unnamed_volumes, written_in
from everswarm.swarm import Json


class TaskData(NamedTuple):
    # The folder in the container that needs a disk.
    path: str
    file: str
    # The machine's folder that is mounted at `path`. It is empty if the data ends with the task.
    source: str = ""


def is_below(folder: str, path: str) -> bool:
    return f"{path}/".startswith(folder.rstrip("/") + "/")


def has_late_file(container: Json, root: str, folder: str) -> bool:
    """A new task would write again what this task has written during its start."""
    written = written_below(root, container, {"roots": [root]}, SIGNS)
    return any(not one["isEarly"] and is_below(folder, one["file"]) for one in written)


def find_outside_mounts(container: Json) -> Iterator[TaskData]:
    """Follows `listOwnDataFiles` in lib/services/swarm/no-data.ts."""
    working_folder = container["Config"].get("WorkingDir") or "/"
    for found in own_data(container, [], SIGNS):
        folder = found["folder"]
        if folder is None or re.search(TOOL_FOLDER, folder + "/"):
            continue
        # Programs also keep internal files in folders called `data` or `files`.
        is_in_app = working_folder != "/" and is_below(working_folder, folder)
        is_for_data = is_in_app or re.search(SIGNS["uploads"] + "$", folder + "/")
        if found["isDatabase"] or (is_for_data and has_late_file(container, folder, folder)):
            yield TaskData(folder, found["file"])


def find_in_anonymous_volume(container: Json, mount: Json) -> Iterator[TaskData]:
    root, hostname = mount["Destination"], container["Config"].get("Hostname", "")
    # RabbitMQ stores its queues under the random host name, where not even Compose's next container would find them.
    is_cache = container["Id"][:12] == hostname and has_host_folder(mount, hostname, SIGNS)
    if is_cache or re.search(SIGNS["packages"], root):
        return
    for found in written_in(in_volume(mount), container, SIGNS):
        folder = found["folder"]
        if found["isDatabase"]:
            yield TaskData(root, found["file"])
        elif folder is not None and has_late_file(container, root, folder):
            yield TaskData(folder if is_below(root, folder) else root, found["file"])


def machine_folder_of(mount: Json, settings: Json, docker_directory: str) -> str:
    """Returns the folder on the machine's own disks that a mount writes to, or else an empty text."""
    options = ((settings.get("VolumeOptions") or {}).get("DriverConfig") or {}).get("Options") or {}
    is_bound_volume = re.search("(^|,)r?bind(,|$)", options.get("o", ""))
    source = str(mount["Source"] if mount["Type"] == "bind" else options.get("device", "") if is_bound_volume else "")
    if not mount["RW"] or not os.path.isdir(source):
        return ""
    # An agent that mounts all of Docker's volumes sees the databases of other services.
    if is_below(source, f"{docker_directory}/volumes"):
        return ""
    # Another file system, such as EFS or the disk of a volume, outlives the machine.
    own_devices = {os.stat(folder).st_dev for folder in ("/", docker_directory)}
    return source if os.stat(source).st_dev in own_devices else ""


def find_in_machine_folder(root: str, source: str) -> Iterator[TaskData]:
    listed = in_volume({"Source": source, "Destination": root})(lambda path: not re.search(SIGNS["scratch"], path))
    for path, place, status in listed:
        if has_content(status) and not re.search(SIGNS["scratch"], path) and is_database(path, place, SIGNS):
            yield TaskData(root, path, source)
            return


def find_task_data(container: Json, docker_directory: str, disposable: tuple[str, str]) -> list[TaskData]:
    """Takes an inspected container, and the volume label that allows the loss of data."""
    settings = {one["Target"]: one for one in container["HostConfig"].get("Mounts") or []}
    anonymous = unnamed_volumes(container, [])
    # Without the layers, Docker's storage driver hides what the task has written.
    has_layers = bool(layers_of(container))
    found = list(find_outside_mounts(container)) if has_layers else []
    for mount in container["Mounts"]:
        own_settings = settings.get(mount["Destination"], {})
        if disposable in ((own_settings.get("VolumeOptions") or {}).get("Labels") or {}).items():
            continue
        source = machine_folder_of(mount, own_settings, docker_directory)
        if source:
            found += find_in_machine_folder(mount["Destination"], source)
        elif has_layers and mount in anonymous:
            found += find_in_anonymous_volume(container, mount)
    # Traefik requests its certificates again.
    return [one for one in found if not one.file.endswith("/acme.json")]
