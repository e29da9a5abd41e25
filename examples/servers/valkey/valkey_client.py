"""Runs transactions on lists in Valkey."""

import json
import socket
import sys
from typing import Any, TextIO


def receive(replies: TextIO) -> Any:
    """Reads a status, a number, or a list of replies."""
    line = replies.readline()
    if not line.endswith("\n") or line.startswith("-"):
        raise OSError(f"Valkey has answered {line!r}")
    if line.startswith("+"):
        return line
    if line.startswith("*"):
        return [receive(replies) for _ in range(int(line[1:]))]
    return receive(replies) if line.startswith("$") else int(line.lstrip(":"))


def transact(steps: list[Any]) -> list[Any]:
    commands = [f"LRANGE {key} 0 -1" if kind == "r" else f"RPUSH {key} {value}" for kind, key, value in steps]
    with socket.create_connection((sys.argv[1], 6379), timeout=1) as connection:
        replies = connection.makefile()
        for command in ["MULTI", *commands, "EXEC"]:
            connection.sendall(f"{command}\r\n".encode())
            results = receive(replies)
    return [[kind, key, result if kind == "r" else value] for (kind, key, value), result in zip(steps, results)]


for line in sys.stdin:
    request = json.loads(line)
    answer: dict[str, Any]
    try:
        answer = {"type": "txn_ok", "txn": transact(request["txn"])}
    except OSError as error:
        answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
