"""A local server and its requests, for the scripts that confirm bugs."""

import json
import random
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any


def call(port: int, subject: str, **fields: Any) -> Any:
    inbox, body = f"_INBOX.{random.getrandbits(64)}", json.dumps(fields)
    with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
        connection.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\nPUB {subject} {inbox} {len(body)}\r\n{body}\r\n".encode())
        return json.loads(next(line for line in connection.makefile() if line.startswith("{")))


@contextmanager
def server(directory: Path, dies_at: Path | None = None) -> Iterator[None]:
    """Runs a server with `nats.conf`. It is killed at the end, or before it opens the file `dies_at`."""
    killer = ["strace", "-Df", "-o", "/dev/null", "-P", str(dies_at), "-e", "inject=openat:signal=KILL"] if dies_at else []
    with subprocess.Popen([*killer, "nats-server", "--config", "nats.conf", "--log", "nats.log"], cwd=directory) as process:
        try:
            time.sleep(3)
            yield
        finally:
            process.kill()
