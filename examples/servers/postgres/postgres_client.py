"""Runs transactions on lists in PostgreSQL, over its wire protocol."""

import json
import socket
import struct
import sys
import time
from typing import Any

# The SQLSTATEs of a serialization failure and of a deadlock.
ROLLED_BACK = (b"C40001", b"C40P01")


class RolledBack(Exception):
    """The server has refused the transaction."""


class Connection:
    def __init__(self, host: str) -> None:
        self.socket = socket.create_connection((host, 5432), timeout=1)
        self.input = self.socket.makefile("rb")
        self.exchange(b"", b"\0\3\0\0user\0postgres\0\0")

    def read(self, length: int) -> bytes:
        data = self.input.read(length)
        if len(data) < length:
            raise OSError("the server has closed the connection")
        return data

    def exchange(self, kind: bytes, body: bytes) -> list[bytes]:
        """Sends a message, and returns the first column of the rows in the answer."""
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        rows, error = [], []
        while kind != b"Z":
            kind, length = struct.unpack("!cI", self.read(5))
            body = self.read(length - 4)
            if kind == b"D":
                rows.append(body[6:])
            elif kind == b"E":
                error = body.split(b"\0")
        if any(code in error for code in ROLLED_BACK):
            raise RolledBack
        if error:
            raise OSError(error)
        return rows

    def query(self, statement: str) -> list[bytes]:
        return self.exchange(b"Q", statement.encode() + b"\0")

    def step(self, kind: str, key: int, value: int | None) -> list[Any]:
        if kind == "r":
            rows = self.query(f"select elements from lists where key = {key}")
            return [kind, key, [int(element) for row in rows for element in row.split()]]
        self.query(
            f"insert into lists values ({key}, '{value}') on conflict (key) "
            "do update set elements = lists.elements || ' ' || excluded.elements"
        )
        return [kind, key, value]

    def transact(self, steps: list[Any]) -> dict[str, Any]:
        try:
            self.query("begin")
            results = [self.step(*step) for step in steps]
            self.query("commit")
        except RolledBack:
            self.query("rollback")
            return {"type": "error", "code": 30}
        return {"type": "txn_ok", "txn": results}


if __name__ == "__main__":
    connection = None
    for line in sys.stdin:
        request = json.loads(line)
        only_reads = all(kind == "r" for kind, _, _ in request["txn"])
        # Only a transaction without changes may be repeated.
        for _ in range(10 if only_reads else 1):
            try:
                connection = connection or Connection(sys.argv[1])
                answer = connection.transact(request["txn"])
            except OSError as error:
                connection = None
                answer = {"type": "error", "code": 0, "text": str(error)}
                time.sleep(0.1)
            if answer["type"] != "error":
                break
        print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
