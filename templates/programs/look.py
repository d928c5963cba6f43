"""Tells where the images and containers of this machine have data. It only reads, apart from a pull."""

import calendar
import collections
import json
import os
import re
import stat
import subprocess
import time
from typing import Any, Callable, Iterator, Optional

Found = dict[str, Any]
# Returns the engine's JSON at a path, or None if it has none.
Inspect = Callable[[str], Any]
# A path in the container, the same on the machine, and its status.
Entry = tuple[str, str, os.stat_result]

# For one folder tree. A program that keeps data has it near the top.
MOST_ENTRIES = 50_000
MOST_FOUND = 20
# For one folder with data. A database shows among them.
ENOUGH_FILES = 500
PULL_SECONDS = 90


def folder_at(root: str, rest: str) -> Optional[str]:
    """Returns a folder below the root. A container's link must not lead to the machine's files."""
    place = os.path.normpath(os.path.realpath(root) + "/" + rest)
    return place if os.path.realpath(place) == place and os.path.isdir(place) else None


def entries(place: Optional[str], shown: str, enters: Callable[[str], bool]) -> Iterator[Entry]:
    """Lists a folder tree, the upper levels first."""
    queue = [(place, shown.rstrip("/"))] if place else []
    count = 0
    for folder, prefix in queue:
        try:
            with os.scandir(folder) as listed:
                for one in listed:
                    count += 1
                    if count > MOST_ENTRIES:
                        return
                    path, status = f"{prefix}/{one.name}", one.stat(follow_symlinks=False)
                    if stat.S_ISDIR(status.st_mode) and enters(path):
                        queue.append((one.path, path))
                    yield path, one.path, status
                    if stat.S_ISREG(status.st_mode) and not enters(prefix):
                        break
        except OSError:
            # The container has just removed it.
            continue


def has_content(status: os.stat_result) -> bool:
    return stat.S_ISREG(status.st_mode) and status.st_size > 0


def is_sqlite(place: str) -> bool:
    try:
        with open(os.open(place, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
            return file.read(16) == b"SQLite format 3\0"
    except OSError:
        return False


def layers_of(described: Found) -> list[str]:
    """The folders with the layers of an image or a container, the newest first."""
    data = (described.get("GraphDriver") or {}).get("Data") or {}
    return [one for one in f"{data.get('UpperDir', '')}:{data.get('LowerDir', '')}".split(":") if one]


def is_in_layers(layers: list[str], path: str, status: os.stat_result) -> bool:
    """Whether the image has this file. Docker's first copy and `chown` keep its size and time."""
    for layer in layers:
        try:
            own = os.lstat(layer + path)
        except OSError:
            continue
        return (own.st_size, int(own.st_mtime)) == (status.st_size, int(status.st_mtime))
    return False


def written_in(place: Optional[str], shown: str, container: Found, signs: dict[str, str]) -> list[Found]:
    """Returns one written file for each folder with evident data, and one other.

    lib/compose/mounts/signs.ts describes the signs.
    """
    found: dict[Optional[str], Found] = {}
    began = calendar.timegm(time.strptime(container["Created"][:19], "%Y-%m-%dT%H:%M:%S"))
    layers = layers_of(container)[1:]
    passed: collections.Counter[Optional[str]] = collections.Counter()

    def folder_of(path: str) -> Optional[str]:
        match = re.search(signs["folder"], path + "/")
        return path[:match.end()] if match else None

    def enters(path: str) -> bool:
        folder = folder_of(path)
        return not re.search(signs["scratch"], path) and (folder is None or passed[folder] < ENOUGH_FILES)

    for path, own, status in entries(place, shown, enters):
        if not has_content(status) or re.search(signs["scratch"], path):
            continue
        is_new = status.st_mtime >= began
        is_database = bool(re.search(signs["database"], path)) or is_new and is_sqlite(own)
        # A program that unpacks itself keeps the times of its files.
        if is_database and (is_new or not is_in_layers(layers, path, status)):
            folder = folder_of(os.path.dirname(path)) or os.path.dirname(path)
            found[folder] = {"file": path, "folder": folder, "isDatabase": True}
        elif is_new and not is_database and not re.search(signs["noise"], path):
            named = folder_of(os.path.dirname(path))
            found.setdefault(named, {"file": path, "folder": named, "isDatabase": False})
            passed[named] += 1
        if len(found) >= MOST_FOUND:
            break
    return list(found.values())


def own_layer(container: Found) -> Optional[str]:
    """With containerd's store of images, only the kernel tells the folder."""
    layers = layers_of(container)
    if layers:
        return layers[0]
    try:
        with open(f"/proc/{container['State']['Pid']}/mountinfo", encoding="utf-8", errors="replace") as file:
            match = re.search(r" / / .*\bupperdir=([^,\s]+)", file.read())
    except OSError:
        return None
    return match[1] if match else None


def has_host_folder(mount: Found, hostname: str, signs: dict[str, str]) -> bool:
    """Whether a volume has a folder with the container's host name, as RabbitMQ makes one."""
    def enters(path: str) -> bool:
        return path.count("/") < 3 and not re.search(signs["scratch"], mount["Destination"] + path)

    listed = entries(mount["Source"], "", enters) if enters("") else iter([])
    # A name such as `db` is too common alone.
    sign = hostname if re.fullmatch("[0-9a-f]{12}", hostname) else "@" + hostname
    return any(stat.S_ISDIR(status.st_mode) and sign in path for path, _, status in listed)


def has_files_at(mounts: list[Found], path: str) -> bool:
    """Whether the volume above a path has files there."""
    above = [one for one in mounts if path.startswith(one["Destination"] + "/")]
    if not above:
        return False
    mount = max(above, key=lambda one: len(one["Destination"]))
    place = folder_at(mount["Source"], path[len(mount["Destination"]):])
    return any(has_content(status) for _, _, status in entries(place, path, lambda _: True))


def describe_container(container: Found, wish: Found, signs: dict[str, str]) -> Found:
    config = container["Config"]
    volumes = [one for one in container["Mounts"] if one["Type"] == "volume"]
    named = {one.get("Source") for one in container["HostConfig"].get("Mounts") or []}
    return {
        "hostname": config["Hostname"],
        "folder": config.get("WorkingDir") or "/",
        "unnamed": {
            one["Destination"]: written_in(one["Source"], one["Destination"], container, signs)
            for one in volumes if one["Name"] not in named and one["RW"]
        },
        "own": written_in(own_layer(container), "", container, signs),
        "byHostName": [one["Destination"] for one in volumes if has_host_folder(one, config["Hostname"], signs)],
        "filled": [path for path in wish["paths"] if has_files_at(volumes, path)],
    }


def files_in_image(image: Found, path: str) -> list[str]:
    """Returns some files of each kind that an image has below a path. A program's name ends with `*`."""
    kinds: dict[str, list[str]] = {}
    removed: tuple[str, ...] = ()
    for layer in layers_of(image):
        for name, _, status in entries(folder_at(layer, path), path, lambda _: len(kinds) < MOST_FOUND):
            if stat.S_ISCHR(status.st_mode):
                removed += (name + "/",)
            elif has_content(status) and not (name + "/").startswith(removed):
                kind = os.path.splitext(name)[1] or ("*" if status.st_mode & 0o111 else "")
                if len(kinds.setdefault(kind, [])) < 2:
                    kinds[kind].append(name + "*" * (kind == "*"))
    return [name for names in kinds.values() for name in names][:2 * MOST_FOUND]


def describe_image(image: Found, paths: list[str]) -> Found:
    config = image.get("Config") or {}
    volumes = sorted({"/" + os.path.normpath(one).strip("/") for one in config.get("Volumes") or {}})
    return {
        "volumes": volumes,
        "command": config.get("Cmd") or config.get("Entrypoint") or [],
        # Other variables may be secrets.
        "paths": dict(one.split("=", 1) for one in config.get("Env") or [] if re.match(r"\w*DATA\w*=/", one)),
        "check": config.get("Healthcheck"),
        "files": [name for path in {*volumes, *paths} for name in files_in_image(image, path)],
    }


def pull_images(names: list[str], docker: list[str]) -> None:
    quiet: Any = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    pulls = [subprocess.Popen([*docker, "pull", "--quiet", "--", name], **quiet) for name in names]
    deadline = time.monotonic() + PULL_SECONDS
    for pull in pulls:
        try:
            pull.wait(max(0, deadline - time.monotonic()))
        except subprocess.TimeoutExpired:
            pull.kill()


def inspector(ask: Callable[[str, str], tuple[int, Any, bytes]]) -> Inspect:
    def inspect(path: str) -> Any:
        status, _, body = ask("GET", path)
        return json.loads(body) if status == 200 else None
    return inspect


def look(request: Found, inspect: Inspect, docker: list[str]) -> Found:
    """The answer leaves out the images and containers that this machine lacks."""
    def image_named(name: str) -> Any:
        return inspect(f"/images/{name}/json")

    pull_images([one["name"] for one in request["images"] if one["pull"] and not image_named(one["name"])], docker)
    answer: Found = {"images": {}, "containers": {}}
    for wish in request["images"]:
        image = image_named(wish["name"])
        if image:
            answer["images"][wish["name"]] = describe_image(image, wish["paths"])
    for wish in request["containers"]:
        container = inspect(f"/containers/{wish['id']}/json")
        image = container and image_named(container["Image"])
        if container:
            described = describe_container(container, wish, request["signs"])
            answer["containers"][wish["id"]] = {**described, "image": describe_image(image or {}, [])}
    return answer
