"""Passes the requests of the simulator to the service. Each request and answer is a line of JSON."""

import json
import socket
import sys


def ask(line: str) -> int:
    with socket.create_connection((sys.argv[1], 8000), timeout=1) as connection:
        connection.sendall(f"{line}\n".encode())
        answer = connection.makefile().readline()
    if not answer.endswith("\n"):
        raise OSError("the service has not answered")
    return int(answer)


for line in sys.stdin:
    request = json.loads(line)
    answer: dict[str, str | int]
    try:
        if request["type"] == "add":
            ask(f"add {request['delta']}")
            answer = {"type": "add_ok"}
        else:
            answer = {"type": "read_ok", "value": ask("read")}
    except OSError as error:
        # The code 0 says that the request may have taken effect or not.
        answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
