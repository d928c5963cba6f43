"""Keeps the releases of stacks as configs. The newest one is also the stack's lock.

`KEPT` in lib/services/swarm/answers.ts describes the labels.
"""

import time
from typing import Any, Callable, Optional

from everswarm.swarm import NAMESPACE

Config = dict[str, Any]
KEPT = "everswarm.kept"
ABOUT = KEPT + ".about"
LOCK = KEPT + ".lock"
# Each request of a deployment renews its lock. After so many seconds without one, the deployment is gone.
LEASE = 45


class Releases:
    def __init__(self, stack: Optional[str], read: Callable[..., Any], ask: Callable[..., Any]):
        """Reads the releases of a stack, or of all stacks. The newest comes first."""
        self.stack, self.ask = stack, ask
        found = read("/configs", filters={"label": [KEPT, f"{NAMESPACE}={stack}"] if stack else [KEPT]})
        self.all: list[Config] = [
            {"id": one["ID"], "version": one["Version"]["Index"], "at": one["CreatedAt"], **one["Spec"]}
            for one in sorted(found, key=lambda one: str(one["CreatedAt"]), reverse=True)
        ]
        self.newest: Config = self.all[0] if self.all else {"Name": "", "version": 0, "Labels": {}}

    def listed(self) -> list[Config]:
        return [{**one, "Data": ""} for one in self.all]

    def label(self, one: Config, labels: dict[str, str]) -> Any:
        body = {"Name": one["Name"], "Labels": labels, "Data": one["Data"]}
        return self.ask("POST", f"/configs/{one['id']}/update?version={one['version']}", body)

    def age(self) -> float:
        return abs(time.time() - int(self.newest["Labels"].get(LOCK, 0)))

    def overtaken(self, name: str) -> Optional[Config]:
        """The answer to a request of the named release, if that release is no longer the newest."""
        return None if self.newest["Name"] == name else {"overtaken": self.listed()[:1]}

    def renew(self, min_age: float = 5) -> None:
        if LOCK in self.newest["Labels"] and self.age() > min_age:
            self.label(self.newest, {**self.newest["Labels"], LOCK: str(int(time.time()))})

    def is_busy(self) -> bool:
        """Whether a command has the lock. Migrations don't count: lib/services/release/await-turn.ts waits for them."""
        return self.age() < LEASE

    def begin(self, request: dict[str, Any]) -> Any:
        """Creates the next release, unless another one has begun or changed since the plan. 409 says so."""
        if self.newest["Labels"].get(ABOUT) == request["about"]:
            return 201, [], b""
        is_stale = not request["force"] and (self.newest["version"] != request["version"] or self.is_busy())
        if self.newest["Name"] != request["after"] or is_stale:
            return 409, [], b""
        labels = {NAMESPACE: self.stack, KEPT: "unfinished", ABOUT: request["about"], LOCK: str(int(time.time()))}
        # Two deployments choose the same name, and the Swarm gives it to one.
        made = self.ask("POST", "/configs/create", {"Name": request["name"], "Labels": labels, "Data": request["data"]})
        for one in self.all:
            if made[0] < 300 and one["Name"] in request["drop"]:
                self.ask("DELETE", f"/configs/{one['id']}")
        return made

    def end(self, request: dict[str, Any]) -> Any:
        for one in self.all:
            if one["Name"] == request["name"]:
                labels = {name: value for name, value in one["Labels"].items() if name != LOCK}
                return self.label(one, {**labels, KEPT: request["end"]})
        return 200, [], b""
