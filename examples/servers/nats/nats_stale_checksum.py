#!/usr/bin/env python3
"""Shows that NATS no longer loads a stream if the server is killed during an update of that stream.

strace kills the server when it creates the new checksum. In the control, the kill follows the update.
"""

import random
import sys
from contextlib import suppress
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from nats_local import call, server

PORT = random.randrange(20000, 30000)


def trial(directory: Path, fault: bool) -> bool:
    (directory / "nats.conf").write_text(f'listen: 127.0.0.1:{PORT}\njetstream {{ store_dir: "{directory}", sync_interval: always }}')
    with server(directory):
        call(PORT, "$JS.API.STREAM.CREATE.A", name="A")
        acknowledged = [call(PORT, "A")["seq"] for _ in range(3)]

    checksum = directory / "jetstream/$G/streams/A/meta.sum.tmp"
    with server(directory, dies_at=checksum if fault else None):
        call(PORT, "$JS.API.STREAM.INFO.A")
        with suppress(OSError, StopIteration):
            call(PORT, "$JS.API.STREAM.UPDATE.A", name="A", description="orders")

    with server(directory):
        stream = call(PORT, "$JS.API.STREAM.INFO.A")
    print(f"acknowledged: {acknowledged}; error: {stream.get('error')}")
    return "state" in stream and stream["state"]["messages"] == len(acknowledged)


confirm.run(trial)
