#!/usr/bin/env python3
"""Shows that NATS no longer loads a stream if the server is killed during an update of that stream.

strace kills the server when it creates the new checksum. In the control, the kill follows the update.
"""

import random
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from nats_requests import call

PORT = random.randrange(20000, 30000)


@contextmanager
def server(directory: Path, *wrapper: str) -> Iterator[None]:
    with subprocess.Popen([*wrapper, "nats-server", "--config", "nats.conf", "--log", "nats.log"], cwd=directory) as process:
        try:
            time.sleep(3)
            yield
        finally:
            process.kill()


def trial(directory: Path, fault: bool) -> bool:
    (directory / "nats.conf").write_text(f'listen: 127.0.0.1:{PORT}\njetstream {{ store_dir: "{directory}", sync_interval: always }}')
    with server(directory):
        call(PORT, "$JS.API.STREAM.CREATE.A", name="A")
        acknowledged = [call(PORT, "A")["seq"] for _ in range(3)]

    checksum = directory / "jetstream/$G/streams/A/meta.sum.tmp"
    killer = ["strace", "-Df", "-o", "/dev/null", "-P", str(checksum), "-e", "inject=openat:signal=KILL"]
    with server(directory, *killer if fault else []):
        call(PORT, "$JS.API.STREAM.INFO.A")
        with suppress(OSError, StopIteration):
            call(PORT, "$JS.API.STREAM.UPDATE.A", name="A", description="orders")

    with server(directory):
        stream = call(PORT, "$JS.API.STREAM.INFO.A")
    print(f"acknowledged: {acknowledged}; error: {stream.get('error')}")
    return "state" in stream and stream["state"]["messages"] == len(acknowledged)


confirm.run(trial)
