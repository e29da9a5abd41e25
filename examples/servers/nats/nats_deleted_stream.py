#!/usr/bin/env python3
"""Shows that NATS deletes a new stream with its acknowledged messages if one of three replicas has a full disk.

A link to /dev/full stands for that disk, and SIGSTOP makes its server late. In the control, the server is only late.
"""

import json
import random
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from nats_local import call

PORT = random.randrange(20000, 30000)


def start(directory: Path, server: int) -> subprocess.Popen[bytes]:
    routes = [f"nats://127.0.0.1:{PORT + 3 + peer}" for peer in range(3)]
    config = {
        "server_name": f"nats-{server}",
        "listen": f"127.0.0.1:{PORT + server}",
        "jetstream": {"store_dir": f"{directory}/{server}", "sync_interval": "always"},
        "cluster": {"name": "main", "listen": f"127.0.0.1:{PORT + 3 + server}", "routes": routes},
    }
    (directory / f"{server}.conf").write_text(json.dumps(config))
    return subprocess.Popen(["nats-server", "--config", f"{server}.conf", "--log", f"{server}.log"], cwd=directory)


def wait_for_leader(directory: Path) -> int:
    for _ in range(20):
        time.sleep(2)
        for log in directory.glob("*.log"):
            if "Self is new JetStream cluster metadata leader" in log.read_text():
                return int(log.stem)
    raise TimeoutError("the cluster has no leader")


def trial(directory: Path, fault: bool) -> bool:
    with ExitStack() as stack:
        servers = []
        for server in range(3):
            servers.append(stack.enter_context(start(directory, server)))
            stack.callback(servers[-1].kill)
        leader = wait_for_leader(directory)
        late = (leader + 1) % 3

        for name in "ABCDEFGHIJ":
            time.sleep(1)
            servers[late].send_signal(signal.SIGSTOP)
            if fault:
                files = directory / f"{late}/jetstream/$G/streams/{name}"
                files.mkdir(parents=True)
                (files / "meta.inf.tmp").symlink_to("/dev/full")
            try:
                call(PORT + leader, f"$JS.API.STREAM.CREATE.{name}", name=name, num_replicas=3)
                acknowledged = [call(PORT + leader, name)["seq"] for _ in range(3)]
            except TimeoutError:
                # The late server was chosen to lead this stream.
                continue
            finally:
                servers[late].send_signal(signal.SIGCONT)

            time.sleep(3)
            stream = call(PORT + leader, f"$JS.API.STREAM.INFO.{name}")
            copies = list(directory.glob(f"*/jetstream/$G/streams/{name}/msgs/*.blk"))
            print(f"acknowledged: {acknowledged}; copies on disk: {len(copies)}; error: {stream.get('error')}")
            return bool(copies) and stream["state"]["messages"] == len(acknowledged)
        raise TimeoutError("no stream was created")


confirm.run(trial)
