#!/usr/bin/env python3
"""Writes numbers to an ensemble. Usage: writer write|check

write   writes the next number twice a second or faster, and logs each acknowledged one with its time
check   prints how many were acknowledged, which of them are lost, and the longest time without one, in seconds
"""

import base64
import json
import os
import sys
import time
import urllib.request

from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError

MEMBERS = [{{#with (lookup groups parameters.ensemble)}}{{#each members}}"{{address}}", {{/each}}{{/with}}]
PATH = "/var/lib/writer.log"


class Etcd:
    """Uses the JSON gateway: https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/"""

    def __init__(self, members):
        self.members = members

    def call(self, action, values, timeout):
        body = json.dumps({name: base64.b64encode(value).decode() for name, value in values.items()}).encode()
        try:
            url = f"http://{self.members[0]}:2379/v3/kv/{action}"
            with urllib.request.urlopen(url, body, timeout=timeout) as answer:
                return json.load(answer)
        except OSError:
            self.members.append(self.members.pop(0))
            raise

    def write(self, number):
        self.call("put", {"key": b"n%08d" % number, "value": b"x"}, timeout=2)

    def written(self):
        found = self.call("range", {"key": b"n", "range_end": b"o"}, timeout=30).get("kvs", [])
        return {int(base64.b64decode(one["key"])[1:]) for one in found}


class ZooKeeper:
    """Each call fails after two seconds without an answer."""

    def __init__(self, members):
        hosts = ",".join(f"{address}:2181" for address in members)
        self.client = KazooClient(hosts, timeout=4, connection_retry={"max_tries": -1, "max_delay": 1})
        self.connected = self.client.start_async()

    def write(self, number):
        try:
            self.client.create_async(f"/n{number:08}", makepath=True).get(timeout=2)
        except NodeExistsError:
            pass

    def written(self):
        self.connected.wait(timeout=30)
        found = self.client.get_children_async("/").get(timeout=30)
        return {int(name[1:]) for name in found if name[0] == "n"}


def write(ensemble, log):
    number = 0
    while True:
        number += 1
        try:
            ensemble.write(number)
        except Exception as error:  # Any failure is one: the number may or may not be written.
            print(f"{number}: {error!r}", flush=True)
        else:
            print(number, time.time(), file=log, flush=True)
        time.sleep(0.1)


def check(ensemble):
    with open(PATH, encoding="utf-8") as log:
        lines = [line.split() for line in log if line.endswith("\n")]
    acknowledged = [int(number) for number, _ in lines]
    times = [float(at) for _, at in lines]
    gaps = [later - earlier for earlier, later in zip(times, times[1:])]
    written = ensemble.written()
    lost = [number for number in acknowledged if number not in written]
    print(json.dumps({"acknowledged": len(acknowledged), "lost": lost, "gaps": sorted(gaps)[-3:]}), flush=True)


def main(action):
    ensemble = {"etcd": Etcd, "zookeeper": ZooKeeper}["{{parameters.ensemble}}"](MEMBERS)
    if action == "check":
        check(ensemble)
        os._exit(0)
    with open(PATH, "a", encoding="utf-8") as log:
        write(ensemble, log)


main(*sys.argv[1:])
