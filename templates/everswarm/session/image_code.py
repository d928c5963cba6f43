"""Finds the code and migrations that an image has in a folder, because a disk at that folder would hide them.

lib/services/compose/mounts/evidence/code-signs.ts describes the signs.
"""

import collections
import contextlib
import hashlib
import os
import re
import stat
from typing import Iterator, Optional

from everswarm.session.look import Found, bytes_at, folder_at, has_content

# A path in the container, the file's mode, and its place on the machine.
ImageFile = tuple[str, int, str]


def matches(pattern: str, folder: str, path: str) -> bool:
    """Tests the path from the folder's own name on, because an app may be installed below a folder such as `/data`."""
    return re.search(pattern, path[folder.rfind("/"):]) is not None


def hides_lower_layers(place: str) -> bool:
    """overlayfs marks a folder that a layer has removed and created again."""
    with contextlib.suppress(OSError, AttributeError):
        return os.getxattr(place, "trusted.overlay.opaque") == b"y"
    return False


def merge_folder(places: list[str]) -> list[str]:
    """Takes the places of one path in all layers, and returns the folders whose files a container sees there."""
    visible = []
    for place in filter(os.path.lexists, places):
        if not stat.S_ISDIR(os.lstat(place).st_mode):
            break
        visible.append(place)
        if hides_lower_layers(place):
            break
    return visible


def files_in_layers(layers: list[str], folder: str, signs: Found) -> Iterator[ImageFile]:
    """Lists the files with content, the upper levels first. It follows no link, and omits what a layer has removed."""
    tops = layers
    for name in filter(None, os.path.normpath(folder).split("/")):
        tops = merge_folder([f"{top}/{name}" for top in tops])
    queue = [(folder.rstrip("/"), tops)]
    for parent, parents in queue:
        by_name = collections.defaultdict(list)
        for top in filter(os.path.isdir, parents):
            for name in os.listdir(top):
                by_name[name].append(f"{top}/{name}")
        for name, places in sorted(by_name.items()):
            path, status = f"{parent}/{name}", os.lstat(places[0])
            if has_content(status):
                yield path, status.st_mode, places[0]
            elif not matches(signs["installed"], folder, path + "/"):
                queue.append((path, merge_folder(places)))


def classify(file: ImageFile, folder: str, signs: Found) -> Optional[str]:
    """Returns the name of the sign that fits: `code`, `besideCode` or none."""
    path, mode, place = file
    if matches(signs["installed"], folder, path) or matches(signs["noCode"], folder, path):
        return None
    if matches(signs["code"], folder, path) or mode & 0o111 and bytes_at(place, 4).startswith((b"\x7fELF", b"#!")):
        return "code"
    return "besideCode" if matches(signs["besideCode"], folder, path) else None


def find_code(layers: list[str], folder: str, signs: Found) -> Optional[Found]:
    """Names the first file with code. It hashes nothing, so it is fast enough for each folder that has data."""
    files = files_in_layers(layers, folder, signs)
    return next(({"file": file[0]} for file in files if classify(file, folder, signs) == "code"), None)


def hash_of(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def combine(hashes: dict[str, str]) -> str:
    return hash_of(ascii(sorted(hashes.items())).encode())


def hash_code(layers: list[str], folder: str, signs: Found) -> tuple[list[str], dict[str, str]]:
    """Returns the files with code, and the hashes of these files and of the settings beside them."""
    code, hashes = [], {}
    for file in files_in_layers(layers, folder, signs):
        path, _, place = file
        kind = classify(file, folder, signs)
        if kind:
            hashes[path] = hash_of(bytes_at(place))
        if kind == "code":
            code.append(path)
    return sorted(code, key=lambda path: (path.count("/"), path)), hashes


def describe_code(code: list[str], hashes: dict[str, str]) -> Optional[Found]:
    return {"file": code[0], "digest": combine(hashes)} if code else None


def code_in_image(layers: list[str], folders: list[str], signs: Found) -> Found:
    return {one: describe_code(*hash_code(layers, one, signs)) for one in folders}


def compare_with_volume(layers: list[str], mount: Found, mounts: list[Found], signs: Found) -> Optional[Found]:
    """Describes the code that a volume hides, and the volume's own version of the same files."""
    folder = mount["Destination"]
    code, hashes = hash_code(layers, folder, signs)
    described = describe_code(code, hashes)
    if not described:
        return None
    inner = tuple(one["Destination"] + "/" for one in mounts if one["Destination"].startswith(folder + "/"))
    on_disk = {}
    for path in hashes:
        parent = folder_at(mount["Source"], os.path.dirname(path[len(folder):]))
        content = parent and bytes_at(f"{parent}/{os.path.basename(path)}")
        if (path + "/").startswith(inner):
            on_disk[path] = hashes[path]
        elif content:
            on_disk[path] = hash_of(content)
    outdated = next((path for path in code if on_disk.get(path) != hashes[path]), None)
    return {**described, "onDisk": {"digest": combine(on_disk), "outdated": outdated}}


def code_in_container(layers: list[str], container: Found, folders: set[str], signs: Found) -> Found:
    named = {one.get("Source") for one in container.get("HostConfig", {}).get("Mounts") or []} - {None}
    volumes = {one["Destination"]: one for one in container["Mounts"] if one.get("Name") in named}

    def describe(folder: str) -> Optional[Found]:
        if folder in volumes:
            return compare_with_volume(layers, volumes[folder], container["Mounts"], signs)
        return find_code(layers, folder, signs)

    return {folder: describe(folder) for folder in sorted(folders)}


def folders_with_data(seen: Found) -> set[str]:
    """Lists the folders of a container's report for which the command line may advise a disk."""
    below = [*seen.get("unnamed", {}).items(), *seen["mounted"].items()]
    files = [*seen.get("own", []), *(file for _, some in below for file in some)]
    return {*(root for root, some in below if some), *(file["folder"] for file in files if file["folder"])} - {"/"}
