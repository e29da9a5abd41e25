"""Keeps a set in a stream of JetStream, with a subject for each element. With `create`, it creates the stream."""

import json
import os
import random
import signal
import socket
import sys
import time
from typing import Any

SERVERS = sys.argv[1].split(",")


def call(subject: str, **fields: Any) -> Any:
    """Publishes a message at a random server, and returns the reply."""
    inbox, body = f"_INBOX.{os.urandom(8).hex()}", json.dumps(fields)
    publish = f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n"
    with socket.create_connection((random.choice(SERVERS), 4222), timeout=1) as connection:
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n{publish}'.encode())
        line = next((line for line in connection.makefile() if line.startswith("{")), "")
    if not line.endswith("\n") or "error" in json.loads(line):
        raise OSError(f"NATS has answered {line!r}")
    return json.loads(line)


def ask(request: dict[str, Any]) -> dict[str, Any]:
    if request["type"] == "add":
        call(f"numbers.{request['element']}")
        return {"type": "add_ok"}
    # A read may be stale. It is not if it includes a message that was published just before.
    mark = call("mark")["seq"]
    state = call("$JS.API.STREAM.INFO.ALL", subjects_filter="numbers.*")["state"]
    if state["last_seq"] < mark:
        raise OSError("the replica is behind")
    return {"type": "read_ok", "value": [int(subject.split(".")[1]) for subject in state.get("subjects", [])]}


if __name__ == "__main__":
    while "create" in sys.argv:
        try:
            call("$JS.API.STREAM.CREATE.ALL", name="ALL", subjects=["numbers.*", "mark"], num_replicas=3)
            print("the stream exists")
            signal.pause()
        except OSError:
            time.sleep(0.1)

    for line in sys.stdin:
        request = json.loads(line)
        # Only a read may be repeated.
        for _ in range(4 if request["type"] == "read" else 1):
            try:
                answer = ask(request)
                break
            except OSError as error:
                answer = {"type": "error", "code": 0, "text": str(error)}
                time.sleep(0.1)
        print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
