"""The wire protocol of Redis."""

import socket
from typing import Any


class Refused(OSError):
    """An error reply."""


class Connection:
    def __init__(self, host: str) -> None:
        self.socket = socket.create_connection((host, 6379), timeout=2.5)
        self.input = self.socket.makefile("rb")

    def receive(self) -> Any:
        line = self.input.readline().decode()
        if not line.endswith("\n"):
            raise OSError("Redis has closed the connection")
        kind, rest = line[0], line[1:-2]
        if kind == "-":
            raise Refused(rest)
        if kind == "*":
            return [self.receive() for _ in range(int(rest))]
        if kind == "$":
            text = self.input.read(int(rest) + 2)
            if len(text) < int(rest) + 2:
                raise OSError("Redis has closed the connection")
            return text[:-2].decode()
        return int(rest) if kind == ":" else rest

    def call(self, command: str) -> Any:
        self.socket.sendall(f"{command}\r\n".encode())
        return self.receive()
