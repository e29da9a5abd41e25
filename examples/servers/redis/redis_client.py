"""Adds numbers to a set in Redis, and reads the set."""

import json
import socket
import sys
from typing import Any, TextIO


def receive(replies: TextIO) -> Any:
    """Reads a number, or a list of them."""
    line = replies.readline()
    if not line.endswith("\n") or line.startswith("-"):
        raise OSError(f"Redis has answered {line!r}")
    if line.startswith("*"):
        return [receive(replies) for _ in range(int(line[1:]))]
    return receive(replies) if line.startswith("$") else int(line.lstrip(":"))


def call(command: str) -> Any:
    with socket.create_connection((sys.argv[1], 6379), timeout=1) as connection:
        connection.sendall(f"{command}\r\n".encode())
        return receive(connection.makefile())


for line in sys.stdin:
    request = json.loads(line)
    answer: dict[str, Any]
    try:
        if request["type"] == "add":
            call(f"SADD numbers {request['element']}")
            answer = {"type": "add_ok"}
        else:
            answer = {"type": "read_ok", "value": call("SMEMBERS numbers")}
    except OSError as error:
        answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
