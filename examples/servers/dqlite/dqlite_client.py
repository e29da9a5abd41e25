"""Runs transactions on lists at the leader of dqlite."""

import sys
from typing import Any

import stormglass
from dqlite_protocol import Connection, connect_to_leader

idle: list[Connection] = []


def step(connection: Connection, kind: str, key: int, value: int | None) -> list[Any]:
    if kind == "r":
        found = connection.query(f"select group_concat(element, ' ' order by id) from lists where key = {key}")
        return [kind, key, [int(element) for element in found.split()]]
    # The padding spreads the rows over many pages.
    connection.execute(f"insert into lists values (null, {key}, {value}, zeroblob(900))")
    return [kind, key, value]


def txn(txn: list[Any]) -> list[Any]:
    try:
        connection = idle.pop() if idle else connect_to_leader(sys.argv[1].split(","))
        connection.execute("begin")
        results = [step(connection, *fields) for fields in txn]
    except OSError as error:
        raise stormglass.Failed(str(error)) from error
    connection.execute("commit")
    idle.append(connection)
    return results


stormglass.serve(txn)
