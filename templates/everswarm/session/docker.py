"""Runs the Docker command line."""

import base64
import os
import subprocess

from everswarm.session.arguments import DOCKER, SESSION

# An answer has at most so many pages; the rest of a long text is left out.
MOST_OUTPUT = 4_000_000


def configuration():
    """The options for credentials of the declared registries, which the machine renews itself."""
    folder = os.path.join(os.path.dirname(os.path.dirname(SESSION)), "docker")
    return ["--config", folder] if os.path.isdir(folder) else []


def docker(request):
    """Runs the Docker command line."""
    try:
        ended = subprocess.run(
            [DOCKER, *configuration(), *request["words"]],
            input=base64.b64decode(request["input"]), capture_output=True, timeout=request["seconds"], check=False,
        )
    except subprocess.TimeoutExpired as error:
        return {"exitCode": None, "stdout": text_of(error.stdout), "stderr": text_of(error.stderr)}
    return {"exitCode": ended.returncode, "stdout": text_of(ended.stdout), "stderr": text_of(ended.stderr)}


def text_of(output):
    """The end of a long output counts more than its beginning."""
    return (output or b"")[-MOST_OUTPUT:].decode("utf-8", "replace")
