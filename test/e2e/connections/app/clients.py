"""Each client has its library's defaults, and connects again after any error. It prints a line when it works."""

import contextlib
import os
import select
import subprocess
import threading
import time
from typing import Any, Callable

import celery  # type: ignore
import psycopg2  # type: ignore
import redis  # type: ignore

WAYS = {"stable": "", "task": "tasks."}


def report(name: str) -> None:
    os.write(1, f"ok {time.time()} {name}\n".encode())


app = celery.Celery(broker=os.environ.get("BROKER_URL"))
report_later = app.task(name="report")(report)


def connect(way: str, **options: int) -> Any:
    db = psycopg2.connect(host=WAYS[way] + "db", **options)
    db.autocommit = True
    return db


def listen(way: str) -> None:
    db = connect(way)
    db.cursor().execute("listen c")
    while select.select([db], [], []):
        db.poll()
        if db.notifies:
            db.notifies.clear()
            report(f"libpq-listen/{way}")


def query_slowly(way: str) -> None:
    db = connect(way)
    while True:
        db.cursor().execute("select pg_sleep(3)")
        report(f"libpq-long-query/{way}")


def query_quickly(way: str) -> None:
    db = connect(way)
    while True:
        db.cursor().execute("select 1")
        report(f"libpq-short-query/{way}")
        time.sleep(2)


def subscribe(way: str) -> None:
    channel = redis.Redis(WAYS[way] + "redis").pubsub()
    channel.subscribe("c")
    for _ in channel.listen():
        report(f"redis-py-subscriber/{way}")


def pop(way: str) -> None:
    client = redis.Redis(WAYS[way] + "redis")
    while True:
        client.blpop("list", 3)
        report(f"redis-py-blpop/{way}")


def run_celery(way: str) -> None:
    broker = f"redis://{WAYS[way]}redis/{list(WAYS).index(way)}"
    subprocess.run("python3 -m celery -A clients worker -c 1".split(), env={**os.environ, "BROKER_URL": broker})


def send_work(way: str) -> None:
    """Uses new connections, so it works as soon as the servers do."""
    with contextlib.closing(connect(way, connect_timeout=3)) as db, redis.Redis("redis", socket_timeout=2) as client:
        db.cursor().execute("notify c")
        client.publish("c", "x")
    report("servers")
    options = {"socket_timeout": 2, "max_retries": 0}
    for number, name in enumerate(WAYS):
        with app.connection(f"redis://redis/{number}", transport_options=options) as broker:
            report_later.apply_async([f"celery/{name}"], connection=broker, retry=False)


def repeat(work: Callable[[str], None], way: str) -> None:
    while True:
        with contextlib.suppress(Exception):
            work(way)
        time.sleep(2)


if __name__ == "__main__":
    for work in (listen, query_slowly, query_quickly, subscribe, pop, run_celery):
        for way in WAYS:
            threading.Thread(target=repeat, args=[work, way]).start()
    repeat(send_work, "stable")
