"""Asks a registry once in a session about each image.

A deployment has several plans, and Docker Hub counts each request.
"""

import hashlib
import os

from everswarm.engine import Answer, ask_engine


def ask_once(folder: str, method: str, path: str, headers: dict[str, str]) -> Answer:
    """Asks the engine. Its answers about images stay in the folder, also refusals, so that all plans agree."""
    if "/distribution/" not in path:
        return ask_engine(method, path, headers=headers)
    place = f"{folder}/image-{hashlib.sha256(path.encode()).hexdigest()}"
    if not os.path.exists(place):
        status, _, body = ask_engine(method, path, headers=headers)
        with open(place, "wb") as new:
            new.write(b"%d" % status + body)
    with open(place, "rb") as kept:
        return Answer(int(kept.read(3)), [("Content-Type", "application/json")], kept.read())
