"""Lists in a Turso database. The arguments are the kind of `BEGIN`, and pragmas."""

import contextlib
import os
import random
import sys
import threading
import time
from typing import Any

turso = __import__("turso")  # mypy would take this folder for the package
FILE = "/data/lists.db"
CHECKPOINTS = os.environ.get("CHECKPOINTS", "PASSIVE RESTART TRUNCATE").split()
begin, *pragmas = sys.argv[1:]
# With MVCC, a commit waits for another one in a loop without system calls, which the simulator cannot interrupt.
committing = threading.Lock() if begin == "CONCURRENT" else contextlib.nullcontext()


def connect() -> Any:
    connection = turso.connect(FILE, isolation_level=None)
    for pragma in pragmas:
        connection.execute(f"PRAGMA {pragma}").fetchall()
    return connection


def step(connection: Any, kind: str, key: int, value: int | None) -> list[object]:
    rows = connection.execute("SELECT items FROM lists WHERE key = ?", (key,)).fetchall()
    items = [int(item) for item in rows[0][0].split()] if rows else []
    if kind == "r":
        return [kind, key, items]
    # The padding makes rows span pages.
    text = "".join(f"{item:<700}" for item in [*items, value])
    change = "UPDATE lists SET items = ? WHERE key = ?" if rows else "INSERT INTO lists (items, key) VALUES (?, ?)"
    connection.execute(change, (text, key))
    return [kind, key, value]


def handle(request: dict[str, Any]) -> dict[str, Any]:
    connection = idle.pop() if idle else connect()
    code = 30  # no effect
    try:
        connection.execute(f"BEGIN {begin}")
        steps = []
        for kind, key, value in request["txn"]:
            steps.append(step(connection, kind, key, value))
            time.sleep(0.002)  # lets transactions overlap
        code = 0  # unknown outcome
        with committing:
            connection.execute("COMMIT")
    except Exception as error:
        # The driver also raises `BusySnapshot`, which it does not export, and which is no `turso.Error`.
        if not isinstance(error, turso.Error) and type(error).__name__ != "BusySnapshot":
            raise
        print(repr(error), file=sys.stderr)
        connection.close()
        return {"type": "error", "code": code, "text": str(error)}
    if request["msg_id"] % 5 == 0:
        try:
            with committing:
                connection.execute(f"PRAGMA wal_checkpoint({random.choice(CHECKPOINTS)})").fetchall()
        except turso.Error as error:
            print("checkpoint:", repr(error), file=sys.stderr)
    idle.append(connection)
    return {"type": "txn_ok", "txn": steps}


if feature := os.environ.get("RECOVER_WITH"):
    turso.connect(FILE, experimental_features=feature).close()
idle = [connect()]
idle[0].execute("CREATE TABLE IF NOT EXISTS lists (key INTEGER PRIMARY KEY, items TEXT)")
