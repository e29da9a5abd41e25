"""Prepares transactions, and commits them in later requests."""

import os
import time

from request_loop import Request, main
from sql import connect


def handle(request: Request) -> None:
    with connect("db") as db:
        match request["type"]:
            case "prepare":
                name = os.urandom(8).hex()
                db.execute(f"begin; insert into payments values ('{name}')")
                time.sleep(0.2)  # stands for the work of another participant
                db.execute(f"prepare transaction '{name}'")
            case "checkpoint":
                db.execute("checkpoint")
            case _:
                for (name,) in db.execute("select gid from pg_prepared_xacts").fetchall():
                    db.execute(f"commit prepared '{name}'")


main(handle)
