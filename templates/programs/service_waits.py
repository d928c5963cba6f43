"""Adds the flag `n` to the lines of service_list.py, which stands before it in one text, as service_repeats.py does."""
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from templates.programs.service_list import Json, Service, seconds, state
    from templates.programs.service_repeats import FLAGS

# Seconds. Swarm gives a task its IP addresses at once, if there are any.
ALLOCATED = 15


class ServiceWithWaits(Service):
    def lacks_address(self, task: Json) -> bool:
        is_wanted = task["DesiredState"] in ("ready", "running", "complete")
        return is_wanted and state(task) == "new" and self.now - seconds(task["CreatedAt"]) > ALLOCATED

    def line(self, tasks: list[Json], opt_out: list[str]) -> tuple[int, str]:
        urgency, line = super().line(tasks, opt_out)
        words = line.split(" ")
        if any(map(self.lacks_address, tasks)):
            words[FLAGS] = words[FLAGS].strip("-").replace("s", "") + "n"
        return urgency, " ".join(words)


globals()["Service"] = ServiceWithWaits
