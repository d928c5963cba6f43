"""Starts, ends and removes runs of jobs. templates/README.md describes the steps.

Usage: steps.py <socket of the engine> <folder of the attempts> <step> <items>
Why: docs/decisions/0025-a-run-is-claimed-for-one-manager.md
"""

import contextlib
import fcntl
import os
import sys
import time
from pathlib import Path

from everswarm.background import in_background
from everswarm.engine import Answer, Headers, ask_engine, message_of
from everswarm.jobs.swarm_runs import TIMEOUT, ask, is_run, list_runs, read, replicas_of
from everswarm.registries import credentials_for, registry_of
from everswarm.swarm import RUN, SCHEDULE, STOPPED, Json, labels_of

ATTEMPTS = Path(sys.argv[2])
# Seconds. Commands expire after minutes.
REMEMBERED = 6 * 3600
# Seconds for two elections of up to 20 s, because a manager that returns with an old log can spoil the first.
ELECTION = 40
# Seconds after which a request without an answer can no longer take effect. Docker gives up on it after 20 s.
SETTLED = 30
# The port with which a service guards its disk. It carries no traffic.
LOCK = "everswarm.lock"
DISPOSABLE = "everswarm.data"


def spec_of_run(template: Json, name: str, limit: str) -> Json:
    """One task that Swarm never starts again. It has no address, alias or port, so nothing sends it requests."""
    task, labels = template["TaskTemplate"], template["Labels"]
    container = task["ContainerSpec"]
    kept = {key: value for key, value in (container.get("Labels") or {}).items() if not key.startswith("everswarm.")}
    ports = (template.get("EndpointSpec") or {}).get("Ports") or []
    networks = task.get("Networks") or template.get("Networks") or []
    disposable = {DISPOSABLE: labels[DISPOSABLE]} if DISPOSABLE in labels else {}
    return {
        "Name": name,
        "Labels": {RUN: template["Name"], TIMEOUT: f"{limit}s", **disposable},
        "TaskTemplate": {
            **task,
            "ContainerSpec": {
                **container,
                "Labels": {**kept, RUN: template["Name"]},
                # The check of an image is meant for its server, and would end the run.
                "Healthcheck": container.get("Healthcheck") or {"Test": ["NONE"]},
            },
            "RestartPolicy": {"Condition": "none"},
            "Networks": [{**one, "Aliases": None} for one in networks],
        },
        "Mode": {"Replicated": {"Replicas": 1}},
        "EndpointSpec": {"Mode": "dnsrr", "Ports": [port for port in ports if port.get("Name") == LOCK]},
    }


def note_attempt(name: str) -> bool:
    """Returns False if this machine has tried the run before. The note outlasts a loss of power."""
    try:
        (ATTEMPTS / name).touch(exist_ok=False)
    except FileExistsError:
        return False
    folder = os.open(ATTEMPTS, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
    return True


def mark_of_giving_up(name: str) -> Path:
    return ATTEMPTS / f"{name}.abandoned"


def mark_of_waiting(name: str) -> Path:
    return ATTEMPTS / f"{name}.waiting"


def give_up(name: str, last_error: str = "") -> None:
    """Raises FileNotFoundError if the run's attempt got an answer, or was given up before."""
    mark_of_waiting(name).unlink()
    mark_of_giving_up(name).write_text(last_error, encoding="utf-8")


def give_up_if_killed(name: str) -> None:
    """Systems Manager kills a command after 60 s, which a freeze or the other runs of a batch can use up."""
    with contextlib.suppress(FileNotFoundError, BlockingIOError), (ATTEMPTS / name).open("rb") as note:
        fcntl.flock(note, fcntl.LOCK_EX | fcntl.LOCK_NB)
        give_up(name)


def is_abandoned(name: str) -> bool:
    """True if the run's only attempt got no answer, and can no longer create the service."""
    mark = mark_of_giving_up(name)
    return mark.exists() and mark.stat().st_mtime < time.time() - SETTLED


def describe_error(answer: Answer) -> str:
    return " ".join(message_of(answer.body).split("desc = ")[-1].split())[:200]


def create(spec: Json, header: Headers) -> str:
    """Returns why Docker refuses the service, or nothing. Swarm refuses a name twice, so a repetition is safe."""
    deadline = time.monotonic() + ELECTION
    while True:
        answer = ask("POST", "services/create", spec, header)
        if answer.status in (201, 409):
            return ""
        if 400 <= answer.status < 500:
            return describe_error(answer)
        if time.monotonic() > deadline:
            # The controller has stopped waiting for this command, so only a repeated command can tell it the error.
            give_up(spec["Name"], describe_error(answer) if answer.status else "")
            sys.exit(f"everswarm: 1 it is unknown whether {spec['Name']} has started (status {answer.status})")
        time.sleep(1)


def attempt(name: str, spec: Json, header: Headers) -> None:
    """Locks the run's note, so that a repeated command can tell a slow attempt from one that was killed."""
    with (ATTEMPTS / name).open("w", encoding="utf-8") as note:
        fcntl.flock(note, fcntl.LOCK_EX)
        mark_of_waiting(name).touch()
        note.write(create(spec, header))
        mark_of_waiting(name).unlink()


def is_in_the_way(run: Json, name: str) -> bool:
    """A run on a node that is down may continue, also beyond its time limit."""
    return bool(run["phase"] != "over" or run["run"] >= name)


def start(items: list[list[str]]) -> None:
    ATTEMPTS.mkdir(parents=True, exist_ok=True)
    for note in ATTEMPTS.iterdir():
        with contextlib.suppress(FileNotFoundError):
            if note.stat().st_mtime < time.time() - REMEMBERED:
                note.unlink()
    scheduled = [one for one in read("services", label=[SCHEDULE]) if STOPPED not in labels_of(one)]
    templates = {one["Spec"]["Name"]: one for one in scheduled if replicas_of(one) == 0}
    runs = list_runs()
    for name, limit, job in items:
        note = ATTEMPTS / name
        if job in templates and not any(run["job"] == job and is_in_the_way(run, name) for run in runs):
            spec = spec_of_run(templates[job]["Spec"], name, limit)
            header = credentials_for(registry_of(spec["TaskTemplate"]["ContainerSpec"]["Image"]))
            if note_attempt(name):
                attempt(name, spec, header)
        give_up_if_killed(name)
        refusal = note.read_text(encoding="utf-8") if note.exists() else ""
        if refusal:
            print("refused", name, refusal, flush=True)
        elif is_abandoned(name):
            print("abandoned", name, mark_of_giving_up(name).read_text(encoding="utf-8"), flush=True)


def stop(items: list[list[str]]) -> None:
    """Runs on the machine of the runs, and doesn't wait for their ends."""
    for name, grace in items:
        for container in read("containers/json", label=[RUN, f"com.docker.swarm.service.name={name}"]):
            path = f"/containers/{container['Id']}/stop?t={grace}"
            in_background(lambda: ask_engine("POST", path, seconds=int(grace) + 30))


def change(step: str, names: list[str]) -> None:
    """Changes only services that are runs. One failure doesn't stop the others."""
    failures = []
    for service in filter(is_run, read("services", label=[RUN])):
        spec, path = service["Spec"], f"services/{service['ID']}"
        if spec["Name"] not in names:
            continue
        if step == "remove":
            answer = ask("DELETE", path)
        else:
            spec["Mode"] = {"Replicated": {"Replicas": 0}}
            answer = ask("POST", f"{path}/update?version={service['Version']['Index']}", spec)
        if answer.status not in (200, 404):
            failures.append(f"{spec['Name']} (status {answer.status})")
    if failures:
        sys.exit(f"everswarm: 1 Docker did not {step} {', '.join(failures)}")


def main() -> None:
    step, items = sys.argv[3], [item.split(":") for item in sys.argv[4].split(",")]
    if step == "start":
        start(items)
    elif step == "stop":
        stop(items)
    else:
        change(step, [item[0] for item in items])
