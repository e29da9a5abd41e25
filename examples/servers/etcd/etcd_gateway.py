"""The JSON gateway of etcd."""

import json
import socket
from collections.abc import Iterator
from typing import Any


def encode(number: int) -> str:
    # Twenty digits are valid Base64, which the gateway wants.
    return f"{number:020}"


ALL_KEYS = {"key": "AA==", "range_end": "AA=="}


def answers(member: str, path: str, **fields: Any) -> Iterator[Any]:
    """Yields the answers to a request, until the member fails or is silent for 2 s."""
    body = json.dumps(fields)
    with socket.create_connection((member, 2379), timeout=2) as connection:
        connection.sendall(f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        for answer in (json.loads(line) for line in connection.makefile() if line.startswith("{")):
            if "error" in answer or "code" in answer:
                raise OSError(f"etcd has answered {answer}")
            yield answer.get("result", answer)
    raise OSError("etcd has closed the connection")


def post(member: str, path: str, **fields: Any) -> Any:
    return next(answers(member, path, **fields))
