"""Adds orders at the publisher. The audit compares them with those of the subscriber."""

import random
import signal
import sys
from pathlib import Path

from request_loop import Request, main
from sql import OPTIONS, connect


def orders(host: str) -> list[tuple[int]]:
    with connect(host) as db:
        return sorted(db.execute("select id from orders"))


def handle(request: Request) -> None:
    if request["type"] == "order":
        with connect("publisher") as db:
            db.execute("insert into orders (customer) values (%s)", [random.randrange(20)])
        return
    copies = orders("subscriber")
    if len(set(copies)) < len(copies):
        sys.exit("the subscriber has an order twice")
    if copies != orders("publisher"):
        raise LookupError("the orders differ")


if "setup" in sys.argv:
    with connect("publisher") as publisher, connect("subscriber") as subscriber:
        if not subscriber.execute("select 1 from pg_subscription").fetchall():
            publisher.execute(Path("publisher.sql").read_text())
            subscriber.execute(Path("subscriber.sql").read_text())
            source = f"connection 'host=publisher {OPTIONS}' publication orders"
            subscriber.execute(f"create subscription orders {source} with (copy_data = false)")
    print("the setup is done")
    signal.pause()
main(handle)
