"""Finds the images that their registries no longer have, or refuse to send."""

import contextlib
import json
import os
import queue
import re
import threading
import time
from typing import Optional

from everswarm.engine import ask_engine, message_of
from everswarm.registries import DOCKER_HUB, credentials_for, registry_of
from everswarm.swarm import Json

# The engine passes on the registry's error code as words, under a status that depends on Docker's version. The codes
# are MANIFEST_UNKNOWN and NAME_UNKNOWN of the OCI distribution specification.
NOT_FOUND = re.compile(r"manifest unknown|name unknown|unknown tag")
# UNAUTHORIZED and DENIED of the same specification. Some registries also deny a request that exceeds their rate limit.
REFUSED = re.compile(r"unauthorized|\bdenied: |: denied$|^denied$|403 Forbidden", re.IGNORECASE | re.MULTILINE)
RATE_LIMIT = re.compile(r"too ?many|rate.?limit|quota", re.IGNORECASE)
THREADS = 8
# Docker Hub counts each question as a pull, and allows an IP address only a few in this many seconds.
HUB_SECONDS = 6 * 3600


def ask_registry(image: str, seconds: float) -> Optional[str]:
    """Returns "present", "missing" or "refused", or None if the registry doesn't say."""
    credentials = credentials_for(registry_of(image))
    try:
        answer = ask_engine("GET", f"/distribution/{image}/json", None, credentials, seconds)
    except OSError:
        return None
    if answer.status == 200:
        return "present"
    message = message_of(answer.body)
    if NOT_FOUND.search(message):
        return "missing"
    # A refusal without credentials proves nothing, because the service may have credentials that Docker doesn't show.
    is_refused = credentials and (answer.status in (401, 403) or REFUSED.search(message))
    return "refused" if is_refused and not RATE_LIMIT.search(message) else None


def ask_registries(images: list[str], seconds: float) -> dict[str, str]:
    """Returns the answers that arrive in time. The threads are daemons, so a silent registry can't delay the exit."""
    waiting: queue.SimpleQueue[str] = queue.SimpleQueue()
    for image in images:
        waiting.put(image)
    answers: dict[str, str] = {}

    def work() -> None:
        with contextlib.suppress(queue.Empty):
            while True:
                image = waiting.get_nowait()
                verdict = ask_registry(image, seconds)
                if verdict is not None:
                    answers[image] = verdict

    threads = [threading.Thread(target=work, daemon=True) for _ in images[:THREADS]]
    deadline = time.monotonic() + seconds
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0, deadline - time.monotonic()))
    return dict(answers)


def read_answers(path: str) -> Json:
    try:
        with open(path, encoding="utf-8") as file:
            return dict(json.load(file))
    except (OSError, ValueError):
        return {}


def write_answers(path: str, answers: Json) -> None:
    with contextlib.suppress(OSError):
        with open(f"{path}.{os.getpid()}", "w", encoding="utf-8") as file:
            json.dump(answers, file)
        os.replace(file.name, path)


def find_missing_images(images: set[str], path: str, seconds: float) -> dict[str, bool]:
    """Returns the images that a new machine could not pull, each with whether its registry refuses the credentials.

    The file at `path` keeps the last answers, so that an image stays missing while its registry is silent.
    """
    now = time.time()
    known = {image: answer for image, answer in read_answers(path).items() if image in images}

    def is_due(image: str) -> bool:
        last = known.get(image)
        return last is None or last["missing"] or registry_of(image) != DOCKER_HUB or now - last["at"] > HUB_SECONDS

    # The oldest answers come first, so that each image gets its turn if the time isn't enough for all.
    due = sorted(filter(is_due, images), key=lambda image: float(known.get(image, {}).get("at", 0)))
    for image, verdict in ask_registries(due, seconds).items():
        known[image] = {"missing": verdict != "present", "refused": verdict == "refused", "at": now}
    write_answers(path, known)
    return {image: bool(answer.get("refused")) for image, answer in known.items() if answer["missing"]}
