"""Runs one command at a time, and measures the CPU time of all its processes."""

import contextlib
import ctypes
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36


@dataclass(frozen=True)
class Ran:
    output: str
    cpu_seconds: float
    status: int | None
    """None if the command was stopped."""


def adopt_orphans() -> None:
    """Makes orphans the children of this process, so that their time counts."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def descendants() -> dict[int, float]:
    """The processes below this one, each with its CPU seconds and those of its ended children."""
    children: dict[int, dict[int, float]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            fields = Path(f"/proc/{name}/stat").read_bytes().rpartition(b")")[2].split()
            seconds = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
            children.setdefault(int(fields[1]), {})[int(name)] = seconds
    found: dict[int, float] = {}
    parents = [os.getpid()]
    while parents:
        below = children.pop(parents.pop(), {})
        found |= below
        parents += below
    return found


def ended_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def end_all(process: subprocess.Popen[bytes]) -> None:
    while running := descendants():
        for number in running:
            with contextlib.suppress(ProcessLookupError):
                os.kill(number, signal.SIGKILL)
        process.wait()
        with contextlib.suppress(ChildProcessError):
            os.wait()


def run(
    words: list[str], folder: Path, env: dict[str, str], limit: float, until: Callable[[str], object], interrupts: bool = False, poll_seconds: float = 0.2
) -> Ran:
    """Runs a command until it ends, has used `limit` CPU seconds, or `until` is true of its output.

    If it `interrupts`, then `until` only sends the signal of Ctrl-C, so that the command can still print its report.
    """
    adopt_orphans()
    before = ended_seconds()
    with tempfile.NamedTemporaryFile() as file:
        output = Path(file.name)
        process = subprocess.Popen(words, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        try:
            while (status := process.poll()) is None:
                is_over = until(output.read_text(errors="replace"))
                if is_over and not interrupts or sum(descendants().values()) >= limit:
                    break
                if is_over:
                    process.send_signal(signal.SIGINT)
                    until = lambda _: False
                time.sleep(poll_seconds)
        finally:
            end_all(process)
        return Ran(output.read_text(errors="replace"), ended_seconds() - before, status)
