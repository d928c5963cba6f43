"""Turns on forwarding in the namespaces in which the engine uses IPVS.

A new namespace copies that setting from the kernel's first one. On a real machine, Docker has turned it on there. In
the lab, the first namespace is the host's, which must stay as it is.
"""

import contextlib
import glob
import os
import subprocess
import time

PAUSE_SECONDS = 0.3
TURN_ON = "echo 1 > /proc/sys/net/ipv4/ip_forward"


def keep_forwarding(folder: str) -> None:
    done: dict[str, tuple[int, int]] = {}
    while True:
        for path in [f"{folder}/ingress_sbox", *glob.glob(f"{folder}/lb_*")]:
            # The engine may be creating or removing the namespace, and can create it again under the same name.
            with contextlib.suppress(OSError, subprocess.CalledProcessError):
                status = os.stat(path)
                identity = status.st_ino, status.st_ctime_ns
                if done.get(path) != identity:
                    subprocess.run(["nsenter", f"--net={path}", "sh", "-c", TURN_ON], check=True)
                    done[path] = identity
        time.sleep(PAUSE_SECONDS)
