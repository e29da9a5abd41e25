#!/usr/bin/env python3
"""Shows without the simulator that etcd ignores --raft-read-timeout on the streams between its members.

Each member has a relay in front of its peer port. The relays stop forwarding on their open connections, and still
forward on new ones. A write must then succeed within a minute. In the control, the relays close these connections.
Needs etcd on the PATH, and the ports 39100 to 39122 of loopback.
"""

import asyncio
import contextlib
import functools
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm

MEMBERS = range(3)
CLIENT, PEER, RELAY = 39100, 39101, 39102
silenced = 0.0
connections: list[asyncio.StreamWriter] = []


def url(port: int, member: int) -> str:
    return f"http://127.0.0.1:{port + 10 * member}"


async def forward(source: asyncio.StreamReader, sink: asyncio.StreamWriter, opened: float) -> None:
    with contextlib.suppress(OSError):
        while data := await source.read(65536):
            if opened > silenced:
                sink.write(data)
    if opened > silenced:
        sink.close()


async def relay(member: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    opened = time.monotonic()
    connections.append(writer)
    with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
        answers, requests = await asyncio.open_connection("127.0.0.1", PEER + 10 * member)
        await asyncio.gather(forward(reader, requests, opened), forward(answers, writer, opened))


def start(member: int, directory: Path) -> subprocess.Popen[bytes]:
    flags = {
        "name": member,
        "data-dir": f"{directory}/{member}",
        "listen-client-urls": url(CLIENT, member),
        "advertise-client-urls": url(CLIENT, member),
        "listen-peer-urls": url(PEER, member),
        "initial-advertise-peer-urls": url(RELAY, member),
        "initial-cluster": ",".join(f"{other}={url(RELAY, other)}" for other in MEMBERS),
    }
    arguments = [f"--{name}={value}" for name, value in flags.items()]
    return subprocess.Popen(["etcd", *arguments], stderr=subprocess.DEVNULL)


def seconds_until_write() -> float | None:
    began = time.monotonic()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    while time.monotonic() < began + 60:
        with contextlib.suppress(OSError), opener.open(url(CLIENT, 0) + "/v3/kv/put", b'{"key": "a2V5"}', timeout=1):
            return time.monotonic() - began
        time.sleep(0.1)
    return None


async def trial(directory: Path, fault: bool) -> bool:
    global silenced
    with contextlib.ExitStack() as stack:
        for member in MEMBERS:
            server = await asyncio.start_server(functools.partial(relay, member), "127.0.0.1", RELAY + 10 * member)
            stack.callback(server.close)
        members = []
        for member in MEMBERS:
            members.append(stack.enter_context(start(member, directory)))
            stack.callback(members[-1].kill)
        assert await asyncio.to_thread(seconds_until_write) is not None, "the cluster has not started; are its ports free?"
        await asyncio.sleep(2)
        if fault:
            silenced = time.monotonic()
        else:
            for connection in connections:
                connection.close()
        seconds = await asyncio.to_thread(seconds_until_write)
        assert all(process.poll() is None for process in members), "a member has exited"
    print("No write has succeeded for a minute." if seconds is None else f"A write has succeeded after {seconds:.0f} s.")
    return seconds is not None


confirm.run(lambda directory, fault: asyncio.run(trial(directory, fault)))
