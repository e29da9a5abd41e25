"""A minimal client of PostgreSQL's wire protocol, which starts much faster than a driver."""

import socket
import struct


class SqlError(OSError):
    """The server has answered with an error."""

    def __init__(self, body: bytes) -> None:
        fields = {field[:1]: field[1:] for field in body.decode().split("\0")}
        super().__init__(fields["M"])
        self.state = fields["C"]


class Session:
    def __init__(self, host: str) -> None:
        self.socket = socket.create_connection((host, 5432), timeout=2)
        self.input = self.socket.makefile("rb")
        self.send(b"", b"\0\3\0\0user\0postgres\0\0")
        self.results()

    def send(self, kind: bytes, body: bytes) -> None:
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)

    def read(self, length: int) -> bytes:
        data = self.input.read(length)
        if len(data) < length:
            raise OSError("the server has closed the connection")
        return data

    def results(self, copy_data: str = "") -> list[str]:
        rows, error, kind = [], b"", b""
        while kind != b"Z":
            kind, length = struct.unpack("!cI", self.read(5))
            body = self.read(length - 4)
            if kind == b"D":
                rows.append(body[6:].decode())
            elif kind == b"E":
                error = body
            elif kind == b"G":
                self.send(b"d", copy_data.encode())
                self.send(b"c", b"")
        if error:
            raise SqlError(error)
        return rows

    def query(self, statement: str, copy_data: str = "") -> list[str]:
        """Runs a statement whose result has at most one column."""
        self.send(b"Q", statement.encode() + b"\0")
        return self.results(copy_data)
