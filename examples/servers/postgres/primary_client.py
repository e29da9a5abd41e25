"""Keeps a set in a table, at the server that is the primary."""

import sys
from contextlib import suppress

import stormglass
from postgres_client import Connection

idle: list[Connection] = []


def connect_to_primary() -> Connection:
    for host in sys.argv[1].split(","):
        with suppress(OSError):
            connection = Connection(host)
            if connection.query("select pg_is_in_recovery()") == [b"f"]:
                return connection
    raise stormglass.Failed("no server is the primary")


def query(statement: str) -> list[int]:
    connection = idle.pop() if idle else connect_to_primary()
    rows = connection.query(statement)
    idle.append(connection)
    return [int(row) for row in rows]


stormglass.serve(
    add=lambda element: query(f"insert into lists values ({element}, repeat('x', 1500))"),
    read=lambda: query("select key from lists"),
)
