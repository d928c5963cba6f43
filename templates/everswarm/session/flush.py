"""Writes to the disks what this machine has only in memory, because a snapshot would lack it."""

import json
import os
import subprocess

from everswarm.engine import ask_engine
from everswarm.swarm import Json


def is_flushed(volume: str) -> bool:
    status, _, body = ask_engine("GET", f"/volumes/{volume}")
    if status != 200:
        return status == 404
    folder = json.loads(body)["Mountpoint"]
    # Docker mounts a disk only while a container uses it. `ismount` says no if the disk fails, too.
    if os.path.isdir(folder) and not os.path.ismount(folder):
        return True
    return subprocess.run(["sync", "--file-system", folder], capture_output=True, check=False).returncode == 0


def flush(request: Json) -> Json:
    return {"failed": [volume for volume in request["volumes"] if not is_flushed(volume)]}
