"""The steps that run on a manager, because other machines know neither a task's restart policy nor its service."""

import functools
from typing import Optional

from everswarm.engine import Refused, ask_engine, message_of, read_engine
from everswarm.interrupted import has_server_port, reported_at
from everswarm.restarts import always_restarts, is_meant_to_end, may_stay_stopped, policy_of, runs_only_once
from everswarm.session.releases import Releases
from everswarm.swarm import NAMESPACE, Json, labels_of

REQUEST_SECONDS = 5
DEFAULT_GRACE_NANOSECONDS = 10 * 10**9
# `markAsFinished` in lib/services/swarm/specs/condition.ts sets this label too.
FINISHED = "everswarm.finished"

read = functools.partial(read_engine, seconds=REQUEST_SECONDS)


@functools.cache
def read_releases(stack: str) -> Releases:
    return Releases(stack, read, ask_engine)


def count_forced_updates(template: Json) -> int:
    return int(template.get("ForceUpdate", 0))


class Service:
    def __init__(self, listed: Json, tasks: list[Json]) -> None:
        self.listed, self.tasks = listed, tasks
        self.wanted = [task for task in tasks if task["DesiredState"] in ("ready", "running")]
        self.running = [task for task in self.wanted if task["Status"]["State"] == "running"]
        # Docker can register only a task that has a network.
        self.attached = [task for task in self.running if task.get("NetworksAttachments")]
        self.ended = self.find_ended_task()

    def find_ended_task(self) -> Optional[Json]:
        """Returns the task after whose exit with 0 the policy `on-failure` has left the only replica without a task."""
        if self.wanted or not self.has_one_replica():
            return None
        # The tasks of an update that Swarm has rolled back are newer than the task that went on running.
        complete = [task for task in self.tasks if task["Status"]["State"] == "complete"]
        task = max(complete, key=lambda one: str(one["CreatedAt"]), default=None)
        if task is None or task["DesiredState"] != "shutdown":
            return None
        templates = (task["Spec"], self.listed["Spec"]["TaskTemplate"])
        return task if all(policy_of(one).get("Condition") == "on-failure" for one in templates) else None

    def choose_cure(self, task: Json) -> str:
        """Returns how the task may restart if its machine finds a reason: `stop`, `force`, `wait` or `none`."""
        update = (self.listed.get("UpdateStatus") or {}).get("State")
        # During an update, Swarm would take a stopped task for a failure of the new version.
        if update in ("updating", "rollback_started"):
            return "wait"
        if update not in (None, "completed", "rollback_completed"):
            return "none"
        if always_restarts(task) and not may_stay_stopped(task["Spec"]):
            return "stop"
        if runs_only_once(self.listed) or not self.has_one_task() or self.has_survived_update(task):
            return "none"
        return "wait" if self.awaits_release() else "force"

    def may_repeat(self, task: Json) -> bool:
        """Whether a new leader could run the service again, although this task has ended it for good.

        A leader takes the task that was reported last for the newest, and machines report ended tasks again. The
        leader replaces that task if the task has failed, or has an older spec (swarmkit, `UpdatableTasksInSlot`).
        """
        is_updating = (self.listed.get("UpdateStatus") or {}).get("State") in ("updating", "rollback_started")
        is_last = all(one["CreatedAt"] <= task["CreatedAt"] for one in self.tasks)
        if is_updating or not is_last or has_server_port(self.listed) or self.has_survived_update(task):
            return False
        if all(one["Status"]["State"] == "complete" and one["Spec"] == task["Spec"] for one in self.tasks):
            return False
        # A release that follows the service must see its task end.
        stack = labels_of(self.listed).get(NAMESPACE)
        return not stack or not read_releases(stack).is_busy()

    def awaits_release(self) -> bool:
        """Whether a release may still write the service. Afterwards, that release itself waits for the cure."""
        stack = labels_of(self.listed).get(NAMESPACE)
        if not stack or not read_releases(stack).is_busy():
            return False
        written_at = (self.listed.get("UpdateStatus") or {}).get("StartedAt") or self.listed.get("CreatedAt", "")
        return bool(written_at < read_releases(stack).newest["at"])

    def has_one_task(self) -> bool:
        """A forced update replaces all tasks, and a worker must not restart those of other machines (Safety 17)."""
        if self.ended is not None:
            return True
        return len(self.wanted) == 1 and self.listed["Spec"]["Mode"].get("Replicated", {}).get("Replicas", 1) == 1

    def has_one_replica(self) -> bool:
        mode = self.listed["Spec"]["Mode"]
        return "Replicated" in mode and mode["Replicated"].get("Replicas", 1) == 1

    def has_survived_update(self, task: Json) -> bool:
        """Whether an update should have replaced the task already. Swarm's own state thus prevents a second update."""
        template = self.listed["Spec"]["TaskTemplate"]
        successors = [one["Spec"] for one in self.tasks if one["CreatedAt"] > task["CreatedAt"]]
        was_forced = max(map(count_forced_updates, [template, *successors])) > count_forced_updates(task["Spec"])
        return was_forced or task["Spec"]["ContainerSpec"] != template["ContainerSpec"]

    def describe(self, task: Json, opt_out: tuple[str, str]) -> Json:
        return {
            "id": task["ID"],
            "service": self.listed["Spec"]["Name"],
            "slot": str(task.get("Slot") or task["NodeID"]),
            "nodeId": task["NodeID"],
            "running": len(self.running),
            "cure": self.choose_cure(task),
            "grace": task["Spec"]["ContainerSpec"].get("StopGracePeriod", DEFAULT_GRACE_NANOSECONDS) // 10**9,
            "isWatched": opt_out not in labels_of(self.listed).items(),
        }

    def describe_end(self, task: Json) -> Json:
        return {
            "id": task["ID"],
            "service": self.listed["Spec"]["Name"],
            "nodeId": task["NodeID"],
            "cure": self.choose_cure(task),
            "noticedAt": max(0, int(reported_at(task) * 1000)),
            **({"mayRepeat": True} if self.may_repeat(task) else {}),
        }

    def force_update(self) -> None:
        spec = self.listed["Spec"]
        spec["TaskTemplate"]["ForceUpdate"] = count_forced_updates(spec["TaskTemplate"]) + 1
        # Swarm takes the end of a seed for a failed update, and its rollback would run the seed once more. The next
        # deployment restores the setting.
        may_be_seed = self.ended is not None and not has_server_port(self.listed)
        if may_be_seed and (spec.get("UpdateConfig") or {}).get("FailureAction") == "rollback":
            spec["UpdateConfig"]["FailureAction"] = "continue"
        self.write(spec)

    def mark_as_finished(self) -> None:
        """Scales the service to 0, because a new leader could repeat it, and so would a new restart policy."""
        labels = {**labels_of(self.listed), FINISHED: "true"}
        self.write({**self.listed["Spec"], "Labels": labels, "Mode": {"Replicated": {"Replicas": 0}}})

    def write(self, spec: Json) -> None:
        """Docker refuses the request if somebody has changed the service since this program read it."""
        path = f"/services/{self.listed['ID']}/update?version={self.listed['Version']['Index']}"
        # Without a header for the registry, the engine keeps the service's credentials.
        answer = ask_engine("POST", path, spec, seconds=REQUEST_SECONDS)
        if answer.status != 200:
            raise Refused(message_of(answer.body))


def read_services() -> list[Service]:
    """Leaves out jobs, release steps and migrations."""
    services = [one for one in read("/services") if not is_meant_to_end(one)]
    tasks: dict[str, list[Json]] = {}
    for task in read("/tasks"):
        tasks.setdefault(task.get("ServiceID", ""), []).append(task)
    return [Service(listed, tasks.get(listed["ID"], [])) for listed in services]


def list_tasks(known_ids: list[str], opt_out: tuple[str, str]) -> list[Json]:
    """Ended tasks come first, then the tasks with known trouble, and then the newest: a long list loses its end."""
    services = read_services()
    ended = [service.describe_end(service.ended) for service in services if service.ended]
    running = [(service, task) for service in services for task in service.attached]
    running.sort(key=lambda pair: (pair[1]["ID"] in known_ids, pair[1]["CreatedAt"]))
    return ended + [service.describe(task, opt_out) for service, task in reversed(running)]


def force_updates(task_ids: list[str]) -> list[Json]:
    """Decides again for each task, so that a late or repeated command does nothing. Returns the refusals."""
    refusals = []
    for service in read_services():
        for task in [service.ended] if service.ended else service.attached:
            if task["ID"] in task_ids and service.choose_cure(task) == "force":
                try:
                    service.force_update()
                except Refused as refusal:
                    refusals.append({"id": task["ID"], "reason": str(refusal)})
    return refusals


def finish_services(task_ids: list[str]) -> list[Json]:
    """Scales the services of these finished tasks to 0, unless they have changed meanwhile. Returns the refusals."""
    refusals = []
    for service in read_services():
        if service.ended and service.ended["ID"] in task_ids and service.may_repeat(service.ended):
            try:
                service.mark_as_finished()
            except Refused as refusal:
                refusals.append({"id": service.ended["ID"], "reason": str(refusal)})
    return refusals
