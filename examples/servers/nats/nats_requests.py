"""Requests to a local server, for the scripts that confirm bugs."""

import json
import random
import socket
from typing import Any


def call(port: int, subject: str, **fields: Any) -> Any:
    inbox, body = f"_INBOX.{random.getrandbits(64)}", json.dumps(fields)
    with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
        connection.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\nPUB {subject} {inbox} {len(body)}\r\n{body}\r\n".encode())
        return json.loads(next(line for line in connection.makefile() if line.startswith("{")))
