#!/usr/bin/env python3
"""Shows that NATS deletes an empty, encrypted stream if the server is killed during its recovery.

strace kills the server when it creates the key of a new block. In the control, the kill follows the recovery.
"""

import random
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from nats_local import call, server

PORT = random.randrange(20000, 30000)


def trial(directory: Path, fault: bool) -> bool:
    (directory / "nats.conf").write_text(f'listen: 127.0.0.1:{PORT}\njetstream {{ store_dir: "{directory}", key: "a key" }}')
    files = directory / "jetstream/$G/streams/A"
    with server(directory):
        call(PORT, "$JS.API.STREAM.CREATE.A", name="A")
    with server(directory, dies_at=files / "msgs/2.key.tmp" if fault else None):
        pass
    with server(directory):
        stream = call(PORT, "$JS.API.STREAM.INFO.A")
    print(f"its directory exists: {files.exists()}; error: {stream.get('error')}")
    return "state" in stream


confirm.run(trial)
