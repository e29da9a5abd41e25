"""The wire protocol of ZooKeeper."""

import socket
import struct

CREATE, GET_DATA, SET_DATA, GET_CHILDREN, RECONFIG = 1, 4, 5, 8, 16
ANY_VERSION = NULL = -1
NO_WATCH = b"\0"


def encode(*fields: int | str | bytes) -> bytes:
    data = b""
    for field in fields:
        if isinstance(field, str):
            data += encode(len(field), field.encode())
        else:
            data += struct.pack("!i", field) if isinstance(field, int) else field
    return data


class Session:
    def __init__(self, host: str, port: int = 2181, timeout: float = 1) -> None:
        self.socket = socket.create_connection((host, port), timeout)
        self.input = self.socket.makefile("rb")
        # The version, the last zxid, the timeout in ms, and the id and password of an earlier session.
        self.exchange(encode(0, bytes(8), 10_000, bytes(8), "\0" * 16))

    def read(self, length: int) -> bytes:
        data = self.input.read(length)
        if len(data) < length:
            raise OSError("the server has closed the connection")
        return data

    def exchange(self, message: bytes) -> bytes:
        self.socket.sendall(encode(len(message), message))
        return self.read(int.from_bytes(self.read(4), "big"))

    def call(self, operation: int, *fields: int | str | bytes) -> bytes:
        reply = self.exchange(encode(1, operation, *fields))
        if error := int.from_bytes(reply[12:16], "big", signed=True):
            raise OSError(f"ZooKeeper has answered with the error {error}")
        return reply[16:]

    def add(self, number: int, data: str = "") -> None:
        # A persistent node with all permissions for all users.
        self.call(CREATE, f"/{number}", data, 1, 31, "world", "anyone", 0)

    def reconfigure(self, server: str) -> None:
        """Adds a server, or changes its role. `server` is its line of the configuration."""
        self.call(RECONFIG, server, NULL, NULL, ANY_VERSION.to_bytes(8, "big", signed=True))

    def numbers(self) -> list[int]:
        # A read may be stale, even after `sync`, but not after a write of its session.
        self.call(SET_DATA, "/", "", ANY_VERSION)
        names, rest = [], self.call(GET_CHILDREN, "/", NO_WATCH)[4:]
        while rest:
            end = 4 + int.from_bytes(rest[:4], "big")
            names.append(rest[4:end])
            rest = rest[end:]
        return sorted(int(name) for name in names if name != b"zookeeper")
