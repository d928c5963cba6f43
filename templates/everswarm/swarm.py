"""What several programs must read alike in the engine's services and tasks."""

import calendar
from typing import Any

Json = dict[str, Any]

NAMESPACE = "com.docker.stack.namespace"
ADDRESS = "everswarm.host"
PRIVATE_ADDRESS = "everswarm.private-host"
SCHEDULE = "everswarm.schedule"
SCALING = ("everswarm.replicas", "everswarm.cpu")
# The label of a job's run. It names the job.
RUN = "everswarm.job"
# The label of services that run one command for a person. For a release step, it names the stack.
ONCE = "everswarm.once"
# The label of a local volume with the files that a command has copied out of a task.
SAVED = "everswarm.saved"
# The label of services that `rollback --restore` has stopped, because their code must not run on the restored data.
STOPPED = "everswarm.stopped-for"
# Each write erases Swarm's note of a rollback. So the controller keeps the rollback's time in this label.
ROLLED_BACK = "everswarm.rolled-back"
# The states of a task that has ended.
ENDED = ("complete", "failed", "rejected", "shutdown", "orphaned", "remove")


def labels_of(service: Json) -> dict[str, str]:
    return service["Spec"].get("Labels") or {}


def seconds(stamp: str) -> int:
    """Returns the seconds since the epoch. Docker's times are in UTC."""
    return calendar.timegm((int(stamp[:4]), *(int(stamp[at:at + 2]) for at in (5, 8, 11, 14, 17))))
