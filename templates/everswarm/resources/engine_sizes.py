"""Asks the engine how much disk space its containers, images and volumes take.

Version 1.52 of Docker's API has another format for this answer, and 1.53 drops the previous format.
Source: api/docs/CHANGELOG.md and api/types/system/disk_usage.go in https://github.com/moby/moby
"""

import contextlib
from typing import NamedTuple

from everswarm.engine import Refused, read_engine
from everswarm.swarm import Json

ENGINE_TIMEOUT = 10
# No single version suits all engines, because Docker 20.10 knows none after 1.41, and 29.0 to 29.2 refuse all before
# 1.44. The last version that has only the previous format is 1.51.
API_VERSIONS = ("1.41", "1.51")


class EngineSizes(NamedTuple):
    """All sizes are in bytes. A size that the engine doesn't tell counts as zero."""

    # What each container has written into its own files, by the container's ID.
    written: dict[str, int]
    # The layers that an image shares with no other image, by the image's ID.
    own_layers: dict[str, int]
    all_layers: int
    volumes: list[Json]


def request_sizes() -> Json:
    for version in API_VERSIONS:
        with contextlib.suppress(Refused):
            return dict(read_engine(f"/v{version}/system/df", ENGINE_TIMEOUT))
    # Without `verbose`, the newer format has only totals.
    return dict(read_engine("/system/df", ENGINE_TIMEOUT, verbose=1))


def list_items(answer: Json, kind: str) -> list[Json]:
    """Reads `Images` in the previous format, for example, and `ImageUsage.Items` in the newer format."""
    return answer.get(f"{kind}s") or (answer.get(f"{kind}Usage") or {}).get("Items") or []


def read_engine_sizes() -> EngineSizes:
    answer = request_sizes()
    return EngineSizes(
        written={one.get("Id", ""): one.get("SizeRw") or 0 for one in list_items(answer, "Container")},
        own_layers={
            one.get("Id", ""): max(0, (one.get("Size") or 0) - max(0, one.get("SharedSize") or 0))
            for one in list_items(answer, "Image")
        },
        all_layers=answer.get("LayersSize") or (answer.get("ImageUsage") or {}).get("TotalSize") or 0,
        volumes=list_items(answer, "Volume"),
    )
