"""Runs transactions on lists in SQLite. Each client has its own thread and its own connection."""

import json
import os
import socketserver
import sqlite3
from contextlib import closing
from typing import Any

# The errors that a lock or a fault of the disk explains. Any other, such as a corrupt file, fails the run.
EXPECTED = ("SQLITE_BUSY", "SQLITE_FULL", "SQLITE_IOERR", "SQLITE_CANTOPEN", "SQLITE_PROTOCOL")

SETUP = """
pragma journal_mode = wal;
pragma synchronous = full;
pragma wal_autocheckpoint = 8;
create table if not exists lists (key integer, element integer);
create index if not exists by_key on lists (key);
"""


def transact(database: sqlite3.Connection, steps: list[Any]) -> list[Any]:
    database.execute("begin")
    for step in steps:
        kind, key, value = step
        if kind == "r":
            rows = database.execute("select element from lists where key = ? order by rowid", [key])
            step[2] = [element for (element,) in rows]
        else:
            database.execute("insert into lists values (?, ?)", [key, value])
    database.execute("commit")
    return steps


class Handler(socketserver.StreamRequestHandler):
    timeout = 1

    def handle(self) -> None:
        try:
            with closing(sqlite3.connect("/tmp/lists.db", timeout=0.5, isolation_level=None)) as database:
                database.executescript(SETUP)
                while (line := self.rfile.readline()).endswith(b"\n"):
                    self.wfile.write(f"{json.dumps(transact(database, json.loads(line)))}\n".encode())
        except sqlite3.Error as error:
            print(error.sqlite_errorname, error)
            if not error.sqlite_errorname.startswith(EXPECTED):
                os._exit(1)
        except OSError:
            pass


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("0.0.0.0", 8000), Handler).serve_forever()
