"""A counter in Redis. Each connection sends one line, `add N` or `read`, and gets the count."""

import socket
import socketserver
import sys


def redis(*command: str | int) -> str | None:
    """Sends one command to Redis, and returns its answer as text."""
    with socket.create_connection((sys.argv[1], 6379), timeout=1) as connection:
        connection.sendall(" ".join(map(str, command)).encode() + b"\r\n")
        answer = connection.makefile()
        line = answer.readline()
        if line.startswith("$") and line != "$-1\n":
            line += answer.readline()
        if not line.endswith("\n") or line.startswith("-"):
            raise OSError(f"Redis has answered {line!r}")
        return None if line == "$-1\n" else line[1:].split()[-1]


def read() -> int:
    return int(redis("GET", "count") or 0)


def add(delta: int) -> int:
    # The bug: another request can change the count between these two commands.
    # The repair is one command: return redis("INCRBY", "count", delta)
    count = read() + delta
    redis("SET", "count", count)
    return count


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            match self.rfile.readline().split():
                case [b"add", delta]:
                    self.wfile.write(f"{add(int(delta))}\n".encode())
                case [b"read"]:
                    self.wfile.write(f"{read()}\n".encode())
        except OSError as error:
            print(error)


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("0.0.0.0", 8000), Handler).serve_forever()
