"""Commits events, each with a large message in the WAL. The audit waits for a new one at the standby."""

import time

from request_loop import Request, main
from sql import connect


def handle(request: Request) -> None:
    with connect("primary") as db, db.transaction():
        (event,) = db.execute("insert into events default values returning id").fetchone()
        db.execute("select pg_logical_emit_message(true, 'outbox', repeat('x', 100000))")
    if request["type"] == "audit":
        time.sleep(1)
        with connect("standby") as db:
            if not db.execute("select 1 from events where id = %s", [event]).fetchall():
                raise LookupError("the standby stays behind")


main(handle)
