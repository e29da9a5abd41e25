#!/usr/bin/env python3
"""Measures the commands that a user runs for one failure of a manifest, and the memory of a sweep."""

import argparse
import contextlib
import os
import re
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import metered

LIMIT_SECONDS = 600
SAMPLING_SECONDS = 8


def megabytes() -> float:
    """The memory of all descendants. A page that they share counts once."""
    total = 0
    for number in metered.descendants():
        with contextlib.suppress(OSError):
            total += sum(map(int, re.findall(r"Pss: +(\d+)", Path(f"/proc/{number}/smaps_rollup").read_text())))
    return total / 1024


class Build:
    """A build of the command, with a directory for its cache and its logs."""

    def __init__(self, command: str, manifest: Path, work: Path) -> None:
        self.command, self.manifest, self.work = command, manifest, work

    def run(self, words: list[str], until: Callable[[str], object] = lambda _: False, status: int | None = None) -> float:
        env = {**os.environ, "STORMGLASS_CACHE": str(self.work / "cache")}
        ran = metered.run([self.command, *words], self.manifest.parent, env, LIMIT_SECONDS, until)
        if ran.status != status or ran.cpu_seconds >= LIMIT_SECONDS:
            sys.exit(f"{' '.join(words)} has not ended as expected:\n{ran.output}")
        return ran.cpu_seconds

    def campaign(self, out: str, jobs: int) -> list[str]:
        return ["campaign", self.manifest.name, "--jobs", str(jobs), "--out", str(self.work / out)]

    def memory(self, jobs: int) -> float:
        """The peak in the first seconds of the sweep. A failure ends the sampling, since its confirmation starts another system."""
        samples: dict[float, float] = {}

        def sample(output: str) -> bool:
            if " sweeps " in output:
                samples[time.monotonic()] = megabytes()
            return "VIOLATED" in output or bool(samples) and max(samples) - min(samples) > SAMPLING_SECONDS

        self.run(self.campaign("sampled", jobs), sample)
        return max(samples.values(), default=float("nan"))

    def measure(self, node: str) -> dict[str, float]:
        # The first command also fills the cache.
        figures = {f"MB of a sweep with `--jobs {jobs}`": self.memory(jobs) for jobs in (1, 2)}
        figures["CPU s of `campaign --fail-fast`"] = self.run([*self.campaign("logs", 1), "--fail-fast"], status=1)
        log = [str(min(self.work.glob("logs/*.json"))), "--manifest", self.manifest.name]
        figures["CPU s of `replay`"] = self.run(["replay", *log], status=0)
        figures["CPU s of `exec`"] = self.run(["exec", *log, "--node", node, "--", "true"], status=0)
        return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("manifest", type=Path, help="a manifest whose sweep finds a failure")
    parser.add_argument("node", help="the node for `exec`")
    parser.add_argument("commands", nargs="+", metavar="COMMAND", help="builds of stormglass; the ratio is last to first")
    options = parser.parse_args()
    results = []
    for name in options.commands:
        command = os.path.abspath(shutil.which(name) or parser.error(f"there is no program {name}"))
        with tempfile.TemporaryDirectory() as work:
            results.append(Build(command, options.manifest.resolve(), Path(work)).measure(options.node))
    print("| figure |", *(f"{it} |" for it in options.commands), "ratio |")
    print("|---|" + "---:|" * (len(results) + 1))
    for figure in results[0]:
        print(f"| {figure} |", *(f"{it[figure]:.1f} |" for it in results), f"{results[-1][figure] / results[0][figure]:.2f} |")


if __name__ == "__main__":
    # This also ends the running command.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    main()
