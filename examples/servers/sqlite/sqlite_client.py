"""Passes transactions to the service, which closes the connection after an error."""

import json
import socket
import sys
from typing import Any

connection: socket.socket | None = None


def transact(steps: list[Any]) -> Any:
    global connection
    connection = connection or socket.create_connection((sys.argv[1], 8000), timeout=1)
    connection.sendall(f"{json.dumps(steps)}\n".encode())
    line = connection.makefile().readline()
    if not line.endswith("\n"):
        raise OSError("the service has not answered")
    return json.loads(line)


for line in sys.stdin:
    request = json.loads(line)
    only_reads = all(kind == "r" for kind, _, _ in request["txn"])
    # Only a transaction without changes may be repeated.
    for _ in range(2 if only_reads else 1):
        try:
            answer = {"type": "txn_ok", "txn": transact(request["txn"])}
            break
        except OSError as error:
            connection = None
            answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
