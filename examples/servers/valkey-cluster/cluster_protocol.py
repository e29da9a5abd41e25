"""The wire protocol of Valkey."""

import socket
from typing import Any

# All keys have this hash tag, and so this slot.
TAG, SLOT = "{a}", 15495


class Connection:
    def __init__(self, host: str, port: int = 6379) -> None:
        self.socket = socket.create_connection((host, port), timeout=2)
        self.input = self.socket.makefile("rb")

    def receive(self) -> Any:
        line = self.input.readline().decode()
        if not line.endswith("\n") or line.startswith("-"):
            raise OSError(f"Valkey has answered {line!r}")
        kind, rest = line[0], line[1:-2]
        if kind == "*":
            return [self.receive() for _ in range(int(rest))]
        if kind == "$":
            return None if rest == "-1" else self.input.read(int(rest) + 2)[:-2].decode()
        return int(rest) if kind == ":" else rest

    def call(self, *commands: str) -> Any:
        """Sends the commands at once, and returns the reply to the last."""
        self.socket.sendall("".join(f"{command}\r\n" for command in commands).encode())
        return [self.receive() for _ in commands][-1]

    def primary(self, slot: int) -> "Connection":
        """Connects to the server that owns the slot, as far as this one knows."""
        for first, last, (host, port, *_), *_ in self.call("CLUSTER SLOTS"):
            if first <= slot <= last:
                return Connection(host, port)
        raise OSError(f"no server owns the slot {slot}")
