"""Tells where the images and containers of this machine have data. It changes no task and no volume."""

import collections
import contextlib
import itertools
import json
import os
import re
import shutil
import stat
import subprocess
import tarfile
import time
from typing import Any, Callable, Iterable, Iterator, Optional

from everswarm.swarm import seconds

Found = dict[str, Any]
# Returns the engine's JSON at a path, or None if it has none.
Inspect = Callable[[str], Any]
# A path in the container, the same on the machine, and its status.
Entry = tuple[str, str, os.stat_result]
# Takes which folders to enter.
Listing = Callable[[Callable[[str], bool]], Iterator[Entry]]

# For one folder tree. A program that keeps data has it near the top.
MOST_ENTRIES = 50_000
MOST_FOUND = 20
# For one folder with data. A database shows among them.
ENOUGH_FILES = 500
MOST_HASHED = 32 << 20
PULL_SECONDS = 90
# Docker passes on the text of ENOSPC, but not its number.
NO_SPACE = b"no space left on device"
# With this many free bytes, almost any image fits.
AMPLE_SPACE = 5 << 30
# So long after its start, a program may still unpack or `chown` its own files.
START_SECONDS = 20
VERSION_VARIABLE = r"[A-Z]+_(MAJOR|VERSION)=\d"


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
                    if stat.S_ISREG(status.st_mode) and prefix and not enters(prefix):
                        break
        except OSError:
            # The container has just removed it.
            continue


def has_content(status: os.stat_result) -> bool:
    return stat.S_ISREG(status.st_mode) and status.st_size > 0


def bytes_at(place: str, most: int = MOST_HASHED) -> bytes:
    with contextlib.suppress(OSError), open(os.open(place, os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        return file.read(most) if stat.S_ISREG(os.fstat(file.fileno()).st_mode) else b""
    return b""


def is_database(path: str, place: str, signs: dict[str, str]) -> bool:
    return bool(re.search(signs["database"], path)) or bytes_at(place, 15) == b"SQLite format 3"


def is_written(container: Found) -> Callable[[os.stat_result], bool]:
    """Docker's first copy keeps the times of the image's files. An import with `tar` does so too, but comes later."""
    created, settled = seconds(container["Created"]), seconds(container["State"]["StartedAt"]) + START_SECONDS
    return lambda status: status.st_mtime >= created or status.st_ctime >= settled


def written_in(listing: Listing, container: Found, signs: dict[str, str]) -> list[Found]:
    """Returns one written file for each folder with evident data, and one other.

    lib/services/compose/mounts/evidence/signs.ts describes the signs.
    """
    found: dict[Optional[str], Found] = {}
    passed: collections.Counter[Optional[str]] = collections.Counter()
    is_new = is_written(container)

    def folder_of(path: str) -> Optional[str]:
        match = re.search(signs["folder"], path + "/")
        return path[:match.end()] if match else None

    def enters(path: str) -> bool:
        folder = folder_of(path)
        return not re.search(signs["scratch"], path) and (folder is None or passed[folder] < ENOUGH_FILES)

    for path, place, status in listing(enters):
        if not has_content(status) or not is_new(status) or re.search(signs["scratch"], path):
            continue
        folder = folder_of(os.path.dirname(path))
        passed[folder] += 1
        if is_database(path, place, signs):
            folder = folder or os.path.dirname(path)
            if not found.get(folder, {}).get("isDatabase"):
                found[folder] = {"file": path, "folder": folder, "isDatabase": True}
        elif not re.search(signs["noise"], path):
            found.setdefault(folder, {"file": path, "folder": folder, "isDatabase": False})
        if len(found) >= MOST_FOUND:
            break
    return list(found.values())


def in_volume(mount: Found) -> Listing:
    return lambda enters: entries(mount["Source"], mount["Destination"], enters)


def in_own_files(container: Found, inspect: Inspect) -> Listing:
    """With overlay2, one folder has all changes. The engine's own list of them compares the whole image."""
    def listing(enters: Callable[[str], bool]) -> Iterator[Entry]:
        upper = ((container.get("GraphDriver") or {}).get("Data") or {}).get("UpperDir")
        if upper:
            yield from entries(upper, "", enters)
            return
        mounts = tuple(one["Destination"] + "/" for one in container["Mounts"])
        changed: list[str] = [one["Path"] for one in inspect(f"/containers/{container['Id']}/changes") or []]
        for path in sorted(changed, key=lambda one: one.count("/"))[:MOST_ENTRIES]:
            place = f"/proc/{container['State']['Pid']}/root{path}"
            if not (path + "/").startswith(mounts):
                with contextlib.suppress(OSError):
                    yield path, place, os.lstat(place)
    return listing


def samples_of(files: Iterable[tuple[str, int]]) -> list[str]:
    """Takes paths with their modes, and returns some of each kind. A program's name ends with `*`."""
    kinds: dict[str, list[str]] = {}
    for name, mode in itertools.islice(files, ENOUGH_FILES):
        kind = os.path.splitext(name)[1] or ("*" if mode & 0o111 else "")
        if len(kinds.setdefault(kind, [])) < 2:
            kinds[kind].append(name + "*" * (kind == "*"))
    return [name for names in kinds.values() for name in names][:MOST_FOUND]


def has_host_folder(mount: Found, hostname: str, signs: dict[str, str]) -> bool:
    """Whether a volume has a folder with the container's host name, as RabbitMQ makes one."""
    def enters(path: str) -> bool:
        return path.count("/") < 3 and not re.search(signs["scratch"], mount["Destination"] + path)

    listed = entries(mount["Source"], "", enters) if enters("") else iter([])
    # A name such as `db` is too common alone. RabbitMQ leaves out the suffix that `deploy` adds.
    hostname = hostname.removesuffix(".task")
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


def unnamed_volumes(container: Found, also: list[str]) -> list[Found]:
    """The writable volumes without a name, and those with these names."""
    named = {one.get("Source") for one in container.get("HostConfig", {}).get("Mounts") or []} - {*also}
    return [one for one in container["Mounts"] if one["Type"] == "volume" and one["Name"] not in named and one["RW"]]


def data_versions(mount: Found, sign: str) -> Iterator[tuple[str, str]]:
    """Yields the files in which databases note the version of their data, each with its last version."""
    # PostgreSQL 18 has `18/docker/PG_VERSION`. Each folder in `base` repeats that file.
    for rest, place, _ in entries(mount["Source"], "", lambda path: path.count("/") < 3 and not path.endswith("/base")):
        if re.search(sign, rest):
            for version in re.findall(rb"^\d+$|\d+\.\d+", bytes_at(place, 1 << 16))[-1:]:
                yield mount["Destination"] + rest, version.decode()


def describe_container(container: Found, paths: list[str], signs: dict[str, str], inspect: Inspect) -> Found:
    config = container["Config"]
    volumes = [one for one in container["Mounts"] if one["Type"] == "volume"]
    unnamed = unnamed_volumes(container, paths)
    is_new = is_written(container)

    def first_copy(mount: Found) -> list[str]:
        listed = itertools.islice(in_volume(mount)(lambda path: not re.search(signs["scratch"], path)), ENOUGH_FILES)
        return samples_of((path, one.st_mode) for path, _, one in listed if has_content(one) and not is_new(one))

    image = inspect(f"/images/{container['Image']}/json") or {}
    return {
        "hostname": config["Hostname"],
        "folder": config.get("WorkingDir") or "/",
        "unnamed": {one["Destination"]: written_in(in_volume(one), container, signs) for one in unnamed},
        "own": written_in(in_own_files(container, inspect), container, signs),
        "byHostName": [one["Destination"] for one in volumes if has_host_folder(one, config["Hostname"], signs)],
        "filled": [path for path in paths if has_files_at(volumes, path)],
        "image": {**describe_image(image), "files": [name for one in unnamed for name in first_copy(one)]},
    }


def describe_image(image: Found) -> Found:
    config = image.get("Config") or {}
    return {
        "volumes": sorted({"/" + os.path.normpath(one).strip("/") for one in config.get("Volumes") or {}}),
        "command": config.get("Cmd") or config.get("Entrypoint") or [],
        "entrypoint": config.get("Entrypoint") or [],
        # Other variables may be secrets.
        "paths": dict(one.split("=", 1) for one in config.get("Env") or [] if re.match(r"\w*DATA\w*=/", one)),
        "versions": dict(one.split("=", 1) for one in config.get("Env") or [] if re.match(VERSION_VARIABLE, one)),
        "check": config.get("Healthcheck"),
    }


def files_in_container(container: str, path: str, docker: list[str]) -> list[str]:
    command = [*docker, "cp", f"{container}:{path}", "-"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as reader:
        try:
            with tarfile.open(fileobj=reader.stdout, mode="r|") as archive:
                files = (one for one in archive if one.isfile() and one.size > 0)
                return samples_of((os.path.join(os.path.dirname(path), one.name), one.mode) for one in files)
        except tarfile.TarError:
            # The image lacks this path.
            return []
        finally:
            reader.kill()


def files_in_image(image: str, paths: list[str], docker: list[str]) -> list[str]:
    """Docker shows the files of an image only through a container. This one never starts."""
    if not paths:
        return []
    command = [*docker, "create", "--network=none", "--entrypoint=none", "--", image]
    container = subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()
    if not container:
        return []
    try:
        return [name for path in paths for name in files_in_container(container, path, docker)]
    finally:
        subprocess.run([*docker, "rm", "--volumes", container], capture_output=True, check=False)


def pull_images(names: list[str], docker: list[str]) -> list[str]:
    """Returns the images for which the disk has no space."""
    streams: Any = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
    pulls = {name: subprocess.Popen([*docker, "pull", "--quiet", "--", name], **streams) for name in set(names)}
    deadline = time.monotonic() + PULL_SECONDS
    without_space = []
    for name, pull in pulls.items():
        try:
            _, error = pull.communicate(timeout=max(0.1, deadline - time.monotonic()))
        except subprocess.TimeoutExpired:
            pull.kill()
            continue
        if pull.returncode != 0 and NO_SPACE in error.lower():
            without_space.append(name)
    return without_space


def is_short_of_space(inspect: Inspect) -> bool:
    directory = (inspect("/info") or {}).get("DockerRootDir")
    return directory is not None and shutil.disk_usage(directory).free < AMPLE_SPACE


def inspector(ask: Callable[[str, str], tuple[int, Any, bytes]]) -> Inspect:
    def inspect(path: str) -> Any:
        status, _, body = ask("GET", path)
        return json.loads(body) if status == 200 else None
    return inspect


def look(request: Found, inspect: Inspect, docker: list[str]) -> Found:
    """The answer leaves out the images and containers that this machine lacks."""
    def image_named(name: str) -> Any:
        return inspect(f"/images/{name}/json")

    def must_pull(wish: Found) -> bool:
        is_wanted = wish["pull"] or wish.get("pullIfShortOfSpace") and is_short_of_space(inspect)
        return bool(is_wanted) and not image_named(wish["name"])

    without_space = pull_images([wish["name"] for wish in request["images"] if must_pull(wish)], docker)
    answer: Found = {"images": {}, "containers": {}, "withoutSpace": without_space}
    for wish in request["images"]:
        image = image_named(wish["name"])
        if image and not wish.get("pullIfShortOfSpace"):
            described = describe_image(image)
            paths = sorted({*described["volumes"], *wish["paths"]} - set(wish["mounted"]))
            answer["images"][wish["name"]] = {**described, "files": files_in_image(image["Id"], paths, docker)}
    for wish in request["containers"]:
        container = inspect(f"/containers/{wish['id']}/json")
        if container:
            seen = describe_container(container, wish["paths"], request["signs"], inspect)
            sign = request["signs"].get("version")
            disks = [one for one in container["Mounts"] if sign and one["Destination"] in wish.get("disks", [])]
            versions = (found for one in disks for found in itertools.islice(data_versions(one, sign), MOST_FOUND))
            answer["containers"][wish["id"]] = {**seen, "dataVersions": dict(versions)}
    return answer
