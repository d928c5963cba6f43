"""Finds and restarts the tasks that Docker has not registered, or that a shutdown has ended.

templates/README.md describes the steps and their output.
Usage: main.py <socket of the engine> <file for this program> <label that opts out> <its value> <step> <tasks>
"""

import sys

from everswarm.registration.containers import check_tasks, stop_tasks
from everswarm.registration.ended import judge_ended_tasks
from everswarm.registration.tasks import finish_services, force_updates, list_tasks
from everswarm.report import print_list

# The IDs of all listed tasks must fit into the parameters of one command.
MAX_TASKS = 500


def main() -> None:
    file, label, off, step, parameter = sys.argv[2:]
    tasks = parameter.split(",")
    try:
        if step == "list":
            entries = list_tasks(tasks, (label, off))
        elif step == "check":
            entries = check_tasks(tasks, file)
        elif step == "ended":
            entries = judge_ended_tasks(dict(task.split(":") for task in tasks))
        elif step == "stop":
            entries = stop_tasks(dict(task.split(":") for task in tasks), file)
        elif step == "finish":
            entries = finish_services(tasks)
        else:
            entries = force_updates(tasks)
    except OSError as error:
        sys.exit(f"everswarm: 1 the engine has refused the request, or does not answer: {error}")
    print_list("tasks", entries, MAX_TASKS)
