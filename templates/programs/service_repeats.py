"""Adds the flag `a` to the lines of service_list.py, which stands before it in one text.

That file stays as the released version has it, so that the command line finds the document of an older cluster.
"""
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from templates.programs.service_list import BRIEF, ENDED, FORGOTTEN, Json, Service, seconds, state

FLAGS = 7


class ServiceWithRepeats(Service):
    def repeats(self, slot: list[Json]) -> bool:
        """Whether a task has exited with 0 after a short run a short while ago, and the next has followed."""
        if len(slot) < 2 or state(slot[0]) in ENDED or state(slot[1]) != "complete" or self.delay() >= BRIEF:
            return False
        began, ended = seconds(slot[1]["CreatedAt"]), seconds(slot[1]["UpdatedAt"])
        # A deployment runs a finished task again too, but later or with another spec.
        is_restarted = slot[0]["Spec"] == slot[1]["Spec"] and seconds(slot[0]["CreatedAt"]) - ended <= 2
        return is_restarted and max(ended - began, self.now - ended) < FORGOTTEN

    def line(self, tasks: list[Json], opt_out: list[str]) -> tuple[int, str]:
        urgency, line = super().line(tasks, opt_out)
        if not any(map(self.repeats, self.slots(tasks))):
            return urgency, line
        words = line.split(" ")
        words[FLAGS] = words[FLAGS].strip("-") + "a"
        return min(urgency, 1), " ".join(words)


globals()["Service"] = ServiceWithRepeats
