"""Tells whether a container may hold the only copy of data (Safety 31).

`deploy` knows which paths the Compose file mounts, but a machine doesn't. So here each written file counts as data,
wherever it is, unless its name or an identical file of another task excuses it.
"""

import re
from typing import Optional

from everswarm.resources.isolation import isolate
from everswarm.resources.signs import SIGNS
from everswarm.session.layers import layers_of, written_below
from everswarm.session.look import unnamed_volumes
from everswarm.swarm import Json

# A running system fills these folders, and empties them at each boot.
RUNTIME_FOLDER = re.compile("^(/var)?/run(/|$)")


def written_files(container: Json) -> Optional[list[Json]]:
    """Returns samples of the files that no name excuses. Returns None if the storage driver hides the files."""
    if not layers_of(container):
        return None
    # Names excuse only the part of a path below a root. Projects mount their folder over the working directory.
    own_roots = {"", (container["Config"].get("WorkingDir") or "").rstrip("/")}
    own_roots -= {mount["Destination"] for mount in container["Mounts"]}
    volumes = [mount["Destination"] for mount in unnamed_volumes(container, [])]
    roots = own_roots | {path for path in volumes if not re.search(SIGNS["packages"], path)}
    found = [entry for root in roots for entry in written_below(root, container, {"roots": own_roots}, SIGNS)]
    return [entry for entry in found if entry["isDatabase"] or not RUNTIME_FOLDER.match(entry["folder"])]


def files_from_start(files: Optional[list[Json]]) -> set[tuple[str, str]]:
    return {(entry["file"], entry["digest"]) for entry in files or [] if entry["isEarly"] and entry["digest"]}


def containers_with_data(containers: list[Json]) -> set[str]:
    """Takes the containers of one service, and returns the ids of those that have data, or whose files are unknown."""
    written: dict[str, Optional[list[Json]]] = {container["Id"]: None for container in containers}
    for container in containers:
        with isolate("read the files of a container"):
            written[container["Id"]] = written_files(container)

    def has_data(container_id: str, files: list[Json]) -> bool:
        # A file that two tasks wrote alike at their start, such as a generated configuration, is made again.
        remade = {file for other in written if other != container_id for file in files_from_start(written[other])}
        return any(not entry["isEarly"] or (entry["file"], entry["digest"]) not in remade for entry in files)

    return {one for one, files in written.items() if files is None or has_data(one, files)}
