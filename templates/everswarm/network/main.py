"""Checks how this machine's tasks reach those on other machines. templates/README.md describes the output.

Usage: main.py <socket of the engine> <directory of network namespaces> <file for this program> <step> [lookups]

list    prints which names the machines should look up. Only managers can tell
check   looks the names up, and counts lost forwarding entries
repair  writes lost forwarding entries again
"""

import json
import os
import sys
import time

from everswarm.network.forwarding import lost_entries, repair, with_machines
from everswarm.network.names import check_names, choose_lookups, pack, unpack

NAMESPACES, MEMORY, STEP = sys.argv[2:5]
LOOKUPS = "".join(sys.argv[5:6])
# Docker up to 28 may write a lost entry again by itself. When it did, that took up to 66 s.
LASTING = 75


# --- since when something is wrong


def recall():
    try:
        with open(MEMORY, encoding="utf-8") as file:
            return json.load(file)
    except (OSError, ValueError):
        return {"entries": {}, "names": None}


def remember(now, lost, wrong):
    """Returns since when names are wrong."""
    before = recall()
    entries = {entry.key: before["entries"].get(entry.key, now) for entry in lost}
    names = (before["names"] or now) if wrong else None
    with open(MEMORY + ".new", "w", encoding="utf-8") as file:
        json.dump({"entries": entries, "names": names}, file)
    os.replace(MEMORY + ".new", MEMORY)
    return names


def lasting(now, lost):
    """Returns the entries that did not come back by themselves."""
    since = recall()["entries"]
    return [entry for entry in lost if now - since.get(entry.key, now) >= LASTING]


def main():
    now = time.monotonic()
    if STEP == "list":
        print("lookups", pack(choose_lookups()))
        return
    lost = lost_entries(NAMESPACES)
    if STEP == "repair":
        old = lasting(now, lost)
        print(f"wrote {repair(old)} of {len(old)} lost forwarding entries")
        return
    right, wrong = check_names(unpack(LOOKUPS))
    names = remember(now, lost, wrong)
    machines = [machine for _, machine in with_machines(lasting(now, lost))]
    print("forwarding", sum(machine is not None for machine in machines), sum(machine is None for machine in machines))
    print(f"names wrong {int(now - names)} {wrong}" if wrong else f"names ok {right}")
