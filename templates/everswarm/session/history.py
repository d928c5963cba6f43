"""The requests about the releases of a stack, and what they keep."""

import base64
import gzip
import json
import time

from everswarm.engine import Refused, ask_engine, message_of, read_engine
from everswarm.session.releases import Releases
from everswarm.session.state import services_of
from everswarm.swarm import NAMESPACE


def releases_of(stack):
    return Releases(stack, read_engine, ask_engine)


def write_release(request):
    status, _, answer = getattr(releases_of(request["stack"]), request["action"])(request)
    if status >= 300 and status != 409:
        raise Refused(message_of(answer))
    return {"isDone": status < 300}


def previous(request):
    """The releases of a stack or of all stacks. With their specs come the ids that secrets and configs have now."""
    releases = releases_of(request["stack"])
    answer = {"kept": releases.listed(), "isBusy": bool(request["stack"]) and releases.is_busy()}
    if not request["withSpecs"]:
        return answer
    ids = {kind: {one["Spec"]["Name"]: one["ID"] for one in read_engine(f"/{kind}")} for kind in ("secrets", "configs")}
    return {**answer, "kept": releases.all, **ids}


def unused(request):
    """Removes this stack's former versions of secrets and configs that no service refers to, now or after a rollback."""
    # Another person's deployment creates its secrets a moment before the services that refer to them.
    before = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - 30))
    used = json.dumps(services_of(None))
    for one in releases_of(request["stack"]).all:
        used += gzip.decompress(base64.b64decode(one["Data"])).decode()
    removed = []
    for kind in ("secrets", "configs"):
        for one in read_engine(f"/{kind}", filters={"label": [f"{NAMESPACE}={request['stack']}", request["label"]]}):
            if one["ID"] not in used and one["CreatedAt"] < before:
                status, _, _ = ask_engine("DELETE", f"/{kind}/{one['ID']}")
                removed += [one["Spec"]["Name"]] if status < 300 else []
    return {"removed": removed}
