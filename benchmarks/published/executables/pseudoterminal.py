"""Runs commands on a pseudoterminal, and measures their processes at each line of output."""

import contextlib
import os
import pty
import re
import select
import subprocess
import termios
import time
from collections.abc import Iterator
from pathlib import Path

import metered


class Unmeasured(Exception):
    """A command has failed, or has reached its limit."""


class TooSlow(Unmeasured):
    """A command has reached its limit."""


def cpu_seconds() -> float:
    return metered.ended_seconds() + sum(metered.descendants().values())


def megabytes(file: str, keys: str) -> float:
    """The sum of some lines of a file in /proc."""
    with contextlib.suppress(OSError):
        return sum(map(int, re.findall(rf"(?m)^(?:{keys}): +(\d+)", Path("/proc", file).read_text()))) / 1024
    return 0


def used_memory() -> float:
    """The computer's memory without its page cache. The PSS of the processes would lack page tables and unmapped memory files."""
    return megabytes("meminfo", "AnonPages|Shmem|PageTables")


def mapped_files() -> float:
    """The pages of programs and libraries that the descendants use."""
    return sum(megabytes(f"{number}/smaps_rollup", "Pss_File") for number in metered.descendants())


class Terminal(contextlib.ExitStack):
    """A terminal, on which a campaign counts each run. Background processes live until the terminal closes."""

    def __init__(self, folder: Path, work: Path, limit: float) -> None:
        super().__init__()
        self.folder, self.limit = folder, limit
        self.env = {**os.environ, "STORMGLASS_CACHE": str(work / "cache"), "TERM": "xterm"}
        self.transcript = self.enter_context((work / "output").open("a", buffering=1))
        self.reader, self.writer = pty.openpty()
        self.callback(os.close, self.reader)
        self.callback(os.close, self.writer)
        termios.tcsetwinsize(self.writer, (50, 200))

    def watch(self, words: list[str], statuses: tuple[int, ...] = (0,)) -> Iterator[tuple[float, str]]:
        """Yields the CPU seconds of a command with each line of its output, and with an empty line at each poll."""
        print("$", *words, file=self.transcript)
        before, latest = cpu_seconds(), list[str]()
        process = subprocess.Popen(words, cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=self.writer, stderr=self.writer)
        self.callback(metered.end_all, process)
        while True:
            status, output = process.poll(), b""
            while select.select([self.reader], [], [], 0.005 if output else 0.5)[0]:
                output += os.read(self.reader, 1 << 16)
            seconds = cpu_seconds() - before
            lines = re.sub(r"\x1b\[[\d;?]*\w|[█░]", "", output.decode(errors="replace")).splitlines()
            for line in filter(str.strip, lines):
                if line not in latest:
                    print(f"{seconds:7.2f} {line.rstrip()}", file=self.transcript)
                yield seconds, line
            latest = lines
            yield seconds, ""
            if seconds >= self.limit:
                raise TooSlow(f"the command needs more than {self.limit:g} CPU s; raise --limit")
            if status is not None and status not in statuses:
                raise Unmeasured(f"the command has exited with {status}; see {self.transcript.name}")
            if status is not None:
                # A background process may still work for the command.
                time.sleep(1)
                if cpu_seconds() - before - seconds < 0.03:
                    return

    def run(self, words: list[str]) -> float:
        return list(self.watch(words))[-1][0]

    def until(self, words: list[str], pattern: str) -> float:
        for seconds, line in self.watch(words):
            if re.match(pattern, line):
                return seconds
        raise Unmeasured(f"no line matches `{pattern}`; see {self.transcript.name}")
