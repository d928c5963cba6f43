"""Copies folders of a running container to local volumes, for `volumes keep`, `rollback` and `remove`.

Swarm removes a task's unnamed volumes with its container. So the first copy is made and compared while the container
is frozen. It stays frozen until Swarm stops it. Then a second copy adds what the program wrote as it ended.

A container that will stay on its machine can be copied only after its end, so that a rollback needn't wait.
"""

import fcntl
import json
import os
import shutil
import signal
import subprocess
import time
from typing import Any

from everswarm.background import in_background
from everswarm.swarm import SAVED

# By the name of a volume: the path in the container.
Folders = dict[str, str]

# So long a container stays frozen for an operator who may be gone.
FROZEN_SECONDS = 120


# The message goes to the operator.
class CopyFailed(Exception):
    pass


class CopyOut:
    def __init__(self, docker: str, container: str, folders: Folders, only_after_end: bool = False) -> None:
        self.only_after_end = only_after_end
        self.guards_earlier_copy = False
        self.program, self.container, self.folders = docker, container, folders
        self.volumes = os.path.join(self.docker("info", "--format", "{{.DockerRootDir}}"), "volumes")
        self.note = os.path.join(self.volumes, os.pardir, f"everswarm-copy-{container}")
        self.mounts: list[Any] = []
        # By its path: the file descriptor of each folder that is in a tmpfs.
        self.in_memory: dict[str, int] = {}

    def docker(self, *words: str) -> str:
        ended = subprocess.run([self.program, *words], capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise CopyFailed(ended.stderr.strip()[-300:])
        return ended.stdout.strip()

    def tell(self, state: str, why: str = "") -> None:
        with open(self.note + ".new", "w", encoding="utf-8") as file:
            json.dump({"state": state, "why": why}, file)
        os.replace(self.note + ".new", self.note)

    def is_in_memory(self, path: str) -> bool:
        return any(one["Type"] == "tmpfs" and (path + "/").startswith(one["Destination"] + "/") for one in self.mounts)

    def open_folders_in_memory(self) -> None:
        """`docker cp` doesn't see a tmpfs, which ends with its container unless a process has one of its folders open.

        The container is frozen, so it can't put a link in the way.
        """
        state = json.loads(self.docker("container", "inspect", self.container))[0]["State"]
        root = f"/proc/{state['Pid']}/root"
        for path in filter(self.is_in_memory, self.folders.values()):
            steps = [root + path[:at] for at, sign in enumerate(path + "/") if at and sign == "/"]
            if not state["Paused"] or any(map(os.path.islink, steps)):
                raise CopyFailed(f"{path} is in memory, and can't be read now")
            self.in_memory[path] = os.open(root + path, os.O_RDONLY | os.O_DIRECTORY)

    def read_into_tar(self, path: str, directory: str, *words: str) -> None:
        """Docker resolves the path inside the container, also after it has ended."""
        top = os.path.basename(path)
        source = [self.program, "cp", f"{self.container}:{path}", "-"]
        if path in self.in_memory:
            directory, top = os.path.join(directory, top), "."
            os.makedirs(directory, exist_ok=True)
            source = ["tar", "-c", "--one-file-system", "-C", f"/proc/{os.getpid()}/fd/{self.in_memory[path]}", top]
        inner = [one["Destination"] for one in self.mounts if one["Destination"].startswith(path + "/")]
        others = [f"--directory={directory}", *(f"--exclude={top}{one[len(path):]}" for one in inner)]
        with subprocess.Popen(source, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as reader:
            ended = subprocess.run(
                ["tar", *words, "--file=-", "--numeric-owner", "--anchored", "--no-wildcards", *others],
                stdin=reader.stdout, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
            )
            error = reader.communicate()[1]
        if ended.returncode != 0 or reader.returncode != 0:
            raise CopyFailed((error or ended.stdout).decode("utf-8", "replace").strip()[-300:])

    def copy(self, volume: str, path: str) -> None:
        """Replaces the volume's files only with a complete copy."""
        home = os.path.join(self.volumes, volume)
        new, data = os.path.join(home, "everswarm-new"), os.path.join(home, "_data")
        shutil.rmtree(new, ignore_errors=True)
        os.mkdir(new, 0o700)
        try:
            self.read_into_tar(path, new, "--extract", "--preserve-permissions")
            # Swarm may delete a stopped container before a comparison, which must not cost the only copy.
            if not self.only_after_end:
                self.read_into_tar(path, new, "--compare")
            copied = os.path.join(new, os.path.basename(path))
            if os.path.islink(copied) or not os.path.isdir(copied):
                raise CopyFailed(f"{path} is no folder")
            subprocess.run(["sync", "--file-system", copied], check=True)
            os.rename(data, copied + ".former")
            os.rename(copied, data)
            subprocess.run(["sync", home], check=True)
        finally:
            shutil.rmtree(new, ignore_errors=True)

    def create(self, volume: str) -> None:
        """Holds a lock on the volume's folder, for which the controller's copy to the disk waits."""
        data = os.path.join(self.volumes, volume, "_data")
        if os.path.exists(os.path.join(self.volumes, volume, "opts.json")):
            raise CopyFailed(f"the name {volume} is reserved for a disk")
        if os.path.isdir(data) and os.listdir(data):
            # An earlier attempt may have the only copy of another container's data.
            label = ["--label", SAVED] if self.guards_earlier_copy else []
            aside = self.docker("volume", "create", f"{volume}.before-disk-{int(time.time())}", *label)
            os.rename(data, os.path.join(self.volumes, aside, "_data"))
            os.mkdir(data)
        # The label keeps a refresh from deleting the volume before its data has a disk.
        self.docker("volume", "create", volume, "--label", SAVED)
        fcntl.flock(os.open(os.path.dirname(data), os.O_RDONLY), fcntl.LOCK_EX)

    def first_copy(self) -> None:
        created = []
        try:
            container = json.loads(self.docker("container", "inspect", self.container))[0]
            self.mounts = container["Mounts"]
            freezes = not self.only_after_end or any(map(self.is_in_memory, self.folders.values()))
            if freezes and not container["State"]["Paused"]:
                self.docker("pause", self.container)
            self.open_folders_in_memory()
            for volume, path in self.folders.items():
                self.create(volume)
                created.append(volume)
                if not self.only_after_end:
                    self.copy(volume, path)
            if self.only_after_end and (freezes or container["State"]["Paused"]):
                self.docker("unpause", self.container)
        except (CopyFailed, OSError, subprocess.SubprocessError):
            for words in [["unpause", self.container], *(["volume", "rm", volume] for volume in created)]:
                subprocess.run([self.program, *words], check=False)
            raise

    def last_copy(self) -> None:
        uncopied = list(self.folders)
        try:
            for volume, path in self.folders.items():
                self.copy(volume, path)
                uncopied.remove(volume)
        finally:
            # Without a first copy, these volumes are empty, and must not become disks that seem to have the data.
            for volume in uncopied if self.only_after_end else []:
                subprocess.run([self.program, "volume", "rm", volume], check=False)

    def work(self) -> None:
        try:
            self.first_copy()
            self.tell("copied")
            with subprocess.Popen([self.program, "wait", self.container]) as waiting:
                try:
                    waiting.wait(FROZEN_SECONDS)
                except subprocess.TimeoutExpired:
                    subprocess.run([self.program, "unpause", self.container], check=False)
            self.last_copy()
            self.tell("done")
        except (CopyFailed, OSError, subprocess.SubprocessError) as error:
            self.tell("failed", str(error))

    def start(self) -> None:
        """Begins the work, which outlasts this command and has the lock until its end."""
        lock = os.open(self.note + ".lock", os.O_CREAT | os.O_RDWR, 0o600)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            # The operator of an earlier attempt is gone. That copy is old, and may have other folders.
            os.killpg(int(os.pread(lock, 20, 0)), signal.SIGKILL)
            fcntl.flock(lock, fcntl.LOCK_EX)
        os.ftruncate(lock, 0)
        self.tell("copying")

        def work_with_lock() -> None:
            os.pwrite(lock, str(os.getpid()).encode(), 0)
            self.work()

        in_background(work_with_lock)

    def state(self) -> Any:
        with open(self.note, encoding="utf-8") as file:
            noted = json.load(file)
        with open(self.note + ".lock", encoding="ascii") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return noted
        with open(self.note, encoding="utf-8") as file:
            noted = json.load(file)
        return noted if noted["state"] in ("done", "failed") else {"state": "failed", "why": "it was interrupted"}


def copy_out(request: dict[str, Any], docker: str) -> Any:
    """Returns how far the work is: `copying`, `copied`, `done` or `failed`."""
    try:
        job = CopyOut(docker, request["container"], request["folders"], request.get("onlyAfterEnd", False))
        job.guards_earlier_copy = request.get("guardsEarlierCopy", False)
        if request["start"]:
            job.start()
        return job.state()
    except CopyFailed as error:
        return {"state": "failed", "why": str(error)}
