#!/usr/bin/env python3
"""Shows without the simulator that Turso discards its WAL after a checkpoint whose sync has failed.

Needs strace, which fails the first sync of the database file. The script then takes back the changes of that file, as
a power failure would. In the control, no sync fails. With the argument `sqlite3`, it does the same with SQLite.
"""

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm

SYNCS = "fsync,fdatasync"
module = sys.argv[1] if len(sys.argv) > 1 else "turso"
library = __import__(module)


def execute(file: str, *statements: str) -> Any:
    connection = library.connect(file, isolation_level=None)
    for statement in statements:
        try:
            print(" ", statement, "->", connection.execute(statement).fetchall(), flush=True)
        except library.Error as error:
            print(" ", statement, "->", repr(error), flush=True)
            if "checkpoint" not in statement:
                raise
    return connection


if len(sys.argv) > 2:
    kept_open = execute(*sys.argv[2:])
    os._exit(0)


def trial(directory: Path, fault: bool) -> bool:
    database = directory / "test.db"
    writer = [sys.executable, __file__, module, str(database), "PRAGMA journal_mode = wal", "PRAGMA synchronous = FULL"]
    subprocess.run([*writer, "CREATE TABLE a (n)", "CREATE TABLE b (n)", "INSERT INTO a VALUES (1)"], check=True)
    synced = database.read_bytes()
    strace = ["strace", "-qq", "-P", str(database), "-e", f"trace={SYNCS}"]
    faults = ["-e", f"inject={SYNCS}:error=EIO:when=1"] if fault else []
    command = [*strace, *faults, *writer, "PRAGMA wal_checkpoint(TRUNCATE)", "INSERT INTO b VALUES (2)"]
    syncs = subprocess.run(command, stderr=subprocess.PIPE, text=True, check=True).stderr
    print("syncs of the database file:", syncs, end="")
    assert ("INJECTED" in syncs) == fault, "no sync has failed"
    if "= 0" not in syncs:
        database.write_bytes(synced)
    try:
        rows = library.connect(str(database)).execute("SELECT * FROM a UNION ALL SELECT * FROM b").fetchall()
    except library.Error as error:
        rows = repr(error)
    print("after the power failure:", rows)
    return bool(rows == [(1,), (2,)])


confirm.run(trial)
