"""Keeps a set in a stream of JetStream, with a subject for each element: nats_numbers.py HOST create|update|purge|serve"""

import json
import os
import socket
import sys
import time
from typing import Any

STREAM = {"name": "ALL", "subjects": ["numbers.*", "notes"], "storage": "file"}


def call(subject: str, **fields: Any) -> Any:
    """Publishes a message, and returns the reply."""
    inbox, body = f"_INBOX.{os.urandom(8).hex()}", json.dumps(fields)
    publish = f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n"
    with socket.create_connection((sys.argv[1], 4222), timeout=1) as connection:
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n{publish}'.encode())
        line = next((line for line in connection.makefile() if line.startswith("{")), "")
    if not line.endswith("\n") or "error" in json.loads(line):
        raise OSError(f"NATS has answered {line!r}")
    return json.loads(line)


def answer(request: dict[str, Any]) -> dict[str, Any]:
    try:
        if request["type"] == "add":
            call(f"numbers.{request['element']}")
            return {"type": "add_ok"}
        state = call("$JS.API.STREAM.INFO.ALL", subjects_filter="numbers.*")["state"]
        return {"type": "read_ok", "value": [int(subject.split(".")[1]) for subject in state.get("subjects", [])]}
    except OSError as error:
        return {"type": "error", "code": 0, "text": str(error)}


match sys.argv[2]:
    case "create":
        call("$JS.API.STREAM.CREATE.ALL", **STREAM)
    case "update":
        call("$JS.API.STREAM.UPDATE.ALL", **STREAM, description=f"updated at {time.time()}")
    case "purge":
        call("notes")
        call("$JS.API.STREAM.PURGE.ALL", filter="notes")
    case "serve":
        for request in map(json.loads, sys.stdin):
            print(json.dumps({**answer(request), "in_reply_to": request["msg_id"]}), flush=True)
