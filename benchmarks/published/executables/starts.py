#!/usr/bin/env python3
"""Measures the commands of several builds on one application, beside the application's start on Linux."""

import argparse
import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

import metered
from pseudoterminal import Terminal, TooSlow, Unmeasured, mapped_files, used_memory

Figures = dict[str, float]
PARTS = ["seeds", "sweep", "edit", "replay", "exec", "explain", "jobs", "memory"]
COUNTERS = re.compile(r"(?:(\d+) of \d+ swept runs, )?(\d+) seeds?, .*distinct")
SMALL_LOG = 6
# The earlier seeds may share the start of the fault-free run.
FIRST_SEED = 16
NATIVE = "start on Linux"
# Each dividend is of the last build. The number selects the build of the divisor.
RATIOS = [
    ("first swept run", NATIVE, 0),
    ("first verdict after an edit", NATIVE, 0),
    ("verdict of `replay`", NATIVE, 0),
    ("median swept run", "mean seed", 0),
    ("mean seed", "mean seed", 0),
    ("second `exec`", "second `exec`", 0),
    ("second `explain`", "second `explain`", 0),
    ("second `explain`", "`explain` stopped after", 0),
    ("MB, 2 jobs", "MB, 1 job", -1),
    ("runs per real second, 2 jobs", "runs per real second, 1 job", -1),
]


def logs(folder: Path) -> Iterator[tuple[int, bool]]:
    """Yields the deviations of each replay log, and whether a second run has confirmed it. That run adds the story."""
    for file in folder.glob("*.json"):
        with contextlib.suppress(OSError, ValueError):
            log = json.loads(file.read_text())
            yield len(log["deviations"]), len(log["story"]) > 1


@dataclass(frozen=True)
class Sample:
    """A campaign at a change of its counters. The times leave out the confirmations of failures."""

    swept: int
    seeds: int
    cpu: float
    real: float
    megabytes: list[float]
    confirms: bool


def swept_intervals(samples: list[Sample]) -> list[tuple[Sample, Sample]]:
    """The intervals without a seed or a confirmation. Those of the first two runs may include the start of a job."""
    found = [(a, b) for a, b in pairwise(samples) if a.swept >= 2 and a.seeds == b.seeds and not (a.confirms or b.confirms)]
    if not found:
        raise Unmeasured("the sweep is too short; raise --swept")
    return found


def per_run(samples: list[Sample], clock: Callable[[Sample], float]) -> list[float]:
    """The time of each swept run. Runs that end in one interval share it equally."""
    return [(clock(b) - clock(a)) / (b.swept - a.swept) for a, b in swept_intervals(samples) for _ in range(a.swept, b.swept)]


class Build:
    """A build of the command, with a directory for its cache, its replay logs and its figures."""

    def __init__(self, command: str, options: argparse.Namespace, manifests: list[Path]) -> None:
        self.command, self.options = command, options
        self.manifest, self.failing = manifests
        self.work: Path = options.work / hashlib.sha256(Path(command).read_bytes()).hexdigest()[:12]
        self.work.mkdir(parents=True, exist_ok=True)

    def terminal(self, limit: float | None = None) -> Terminal:
        return Terminal(self.manifest.parent, self.work, limit or self.options.limit)

    def campaign(self, manifest: Path, out: Path, jobs: int) -> list[str]:
        shutil.rmtree(out, ignore_errors=True)
        # The campaign would skip the swept runs whose results an earlier one has kept.
        for entry in self.work.glob("cache/swept-*"):
            entry.unlink()
        return [self.command, "campaign", str(manifest), "--jobs", str(jobs), "--out", str(out)]

    def search(self, jobs: int, flags: list[str], is_enough: Callable[[Sample], bool], has_memory: bool = False) -> list[Sample]:
        out, samples = self.work / "found", list[Sample]()
        cpu, real, previous = 0.0, 0.0, (0.0, time.monotonic())
        memory, idle, files = list[float](), used_memory(), 0.0
        with self.terminal() as terminal:
            for seconds, line in terminal.watch(self.campaign(self.manifest, out, jobs) + flags, (0, 1)):
                if "this fails without any fault" in line:
                    raise Unmeasured(line)
                if has_memory and samples and samples[-1].swept >= 2:
                    files = files or mapped_files()
                    memory.append(used_memory() - idle + files)
                if not (counters := COUNTERS.search(line)):
                    continue
                confirms, now = not all(is_confirmed for _, is_confirmed in logs(out)), time.monotonic()
                if not confirms:
                    cpu, real = cpu + seconds - previous[0], real + now - previous[1]
                previous = seconds, now
                swept, seeds = map(int, counters.groups("0"))
                if not samples or (swept, seeds) != (samples[-1].swept, samples[-1].seeds):
                    samples.append(Sample(swept, seeds, cpu, real, memory, confirms))
                    memory = []
                    if is_enough(samples[-1]):
                        return samples
        raise Unmeasured(f"the campaign has ended too early; see {self.work / 'output'}")

    def seeds(self) -> Figures:
        wanted = self.options.seeds
        # The bar disappears with the last seed, so the campaign gets one more.
        flags = ["--seeds", f"{FIRST_SEED}..{FIRST_SEED + wanted + 1}", *(["--sweep", "0"] if self.has_sweep() else [])]
        first, *_, last = self.search(1, flags, lambda it: it.seeds >= wanted)
        return {"first verdict with an empty cache": first.cpu, "mean seed": (last.cpu - first.cpu) / last.seeds}

    def has_sweep(self) -> bool:
        return b"--sweep" in subprocess.check_output([self.command, "campaign", "--help"])

    def swept(self, jobs: int, has_memory: bool = False) -> list[Sample]:
        # The seeds fill the cache.
        self.measure("seeds")
        return self.search(jobs, ["--seeds", "1", "--sweep", "all"], lambda it: it.swept >= self.options.swept, has_memory)

    def sweep(self) -> Figures:
        samples = self.swept(1)
        first = next(it.cpu for it in samples if it.swept)
        return {"first swept run": first, "median swept run": statistics.median(per_run(samples, lambda it: it.cpu))}

    def memory(self) -> Figures:
        # A command that renews the cache needs more memory, and the other manifest may have replaced its entries.
        self.search(1, [], lambda _: True)
        one, two = ([size for _, it in swept_intervals(self.swept(jobs, has_memory=True)) for size in it.megabytes] for jobs in (1, 2))
        if not (one and two):
            raise Unmeasured("the sweep is too short; raise --swept")
        return {"MB, 1 job": statistics.median(one), "MB, 2 jobs": statistics.median(two)}

    def edit(self) -> Figures:
        """Removes the cache entries that depend on the application's code. The set-up stays."""
        self.measure("seeds")
        for entry in [*self.work.glob("cache/rehearsed-*"), *self.work.glob("cache/learned-*")]:
            entry.unlink()
        return {"first verdict after an edit": self.search(1, [], lambda _: True)[0].cpu}

    def jobs(self) -> Figures:
        one, two = (statistics.mean(per_run(self.swept(jobs), lambda it: it.real)) for jobs in (1, 2))
        return {"runs per real second, 1 job": 1 / one, "runs per real second, 2 jobs": 1 / two}

    def failure(self) -> Figures:
        words = self.campaign(self.failing, self.work / "logs", 1)
        with self.terminal() as terminal:
            for _ in terminal.watch([*words, "--fail-fast"], (1,)):
                if any(size <= SMALL_LOG and is_confirmed for size, is_confirmed in logs(self.work / "logs")):
                    break
        if not (log := min(logs(self.work / "logs"), default=None)):
            raise Unmeasured(f"the campaign has written no replay log; see {self.work / 'output'}")
        return {"deviations of the replay log": log[0]}

    def on_log(self, name: str) -> list[str]:
        self.measure("failure")
        return [self.command, name, str(min(self.work.glob("logs/*.json"))), "--manifest", str(self.failing)]

    def replay(self) -> Figures:
        with self.terminal() as terminal:
            return {"verdict of `replay`": terminal.until(self.on_log("replay"), "exact:")}

    def twice(self, name: str, *flags: str, limit: float | None = None) -> Figures:
        words = [*self.on_log(name), *flags]
        with self.terminal(limit) as terminal:
            cache, first = set(self.work.glob("cache/*")), terminal.run(words)
            has_kept = mapped_files() > 0 or cache != set(self.work.glob("cache/*"))
            return {f"first `{name}`": first, f"second `{name}`": terminal.run(words) if has_kept else first}

    def exec(self) -> Figures:
        return self.twice("exec", "--node", self.options.node, "--", "true")

    def explain(self) -> Figures:
        self.measure("failure")
        try:
            return self.twice("explain", limit=self.options.explain_limit)
        except TooSlow:
            return {"`explain` stopped after": self.options.explain_limit}

    def measure(self, part: str) -> None:
        file = self.work / f"{part}.json"
        if not file.exists() and (part not in ("sweep", "edit", "jobs", "memory") or self.has_sweep()):
            print(f"{self.work}: {part}", file=sys.stderr)
            file.write_text(json.dumps(getattr(self, part)()))

    def figures(self) -> Figures:
        files = [self.options.work / "native.json", *(self.work / f"{part}.json" for part in [*PARTS, "failure"])]
        return {name: value for file in files if file.exists() for name, value in json.loads(file.read_text()).items()}


def native_start(options: argparse.Namespace) -> float:
    with Terminal(options.manifest.parent, options.work, options.limit) as terminal:
        return terminal.until(["sh", "-c", options.native], "ready$")


def report(names: list[str], results: list[Figures]) -> None:
    print("| figure (CPU s, unless it has a unit) |", *(f"{it} |" for it in names))
    print("|---|" + "---:|" * len(results))
    for figure in dict.fromkeys(name for it in reversed(results) for name in it):
        print(f"| {figure} |", *(f"{it[figure]:.2f} |" if figure in it else "|" for it in results))
    print("\n| figure of the last build | divided by | ratio |\n|---|---|---:|")
    for dividend, divisor, build in RATIOS:
        if dividend in results[-1] and results[build].get(divisor):
            owner = " of the first build" if build == 0 and divisor != NATIVE else ""
            print(f"| {dividend} | {divisor}{owner} | {results[-1][dividend] / results[build][divisor]:.3f} |")


def main() -> int:
    def path(text: str) -> Path:
        return Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("manifest", type=path, help="a manifest that passes without faults")
    parser.add_argument("node", help="the node for `exec`")
    parser.add_argument("commands", nargs="+", metavar="COMMAND", help="builds of stormglass; the ratios are last to first")
    parser.add_argument("--work", type=path, required=True, help="keeps this application's figures; only missing ones are measured")
    parser.add_argument("--native", metavar="SHELL", help="starts the migrated application on Linux, and then prints the line `ready`")
    parser.add_argument("--failing", type=path, help="the manifest for `replay`, `exec` and `explain`, if the first has no failure")
    parser.add_argument("--parts", nargs="*", choices=PARTS, default=PARTS[:-2], help="default: all but the last two, which need idle cores")
    parser.add_argument("--seeds", type=int, default=16, help="number of seeds (default: 16)")
    parser.add_argument("--swept", type=int, default=20, help="number of swept runs (default: 20)")
    parser.add_argument("--limit", type=float, default=600, help="CPU seconds of one command (default: 600)")
    parser.add_argument("--explain-limit", type=float, default=120, help="CPU seconds after which `explain` is stopped (default: 120)")
    parser.add_argument("--old", type=path, nargs=2, metavar="FILE", help="both manifests for the first build, if it lacks their keys")
    options = parser.parse_args()
    usual = [options.manifest, options.failing or options.manifest]
    first, *others = (os.path.abspath(shutil.which(it) or parser.error(f"there is no program {it}")) for it in options.commands)
    builds = [Build(first, options, options.old or usual), *(Build(it, options, usual) for it in others)]
    metered.adopt_orphans()
    if options.native and not (file := options.work / "native.json").exists():
        try:
            file.write_text(json.dumps({NATIVE: statistics.median(native_start(options) for _ in range(3))}))
        except Unmeasured as error:
            sys.exit(f"--native: {error}")
    status = 0
    for build in builds:
        try:
            for part in options.parts:
                build.measure(part)
        except Unmeasured as error:
            print(f"{build.command}: {error}", file=sys.stderr)
            status = 1
    report(options.commands, [it.figures() for it in builds])
    return status


if __name__ == "__main__":
    # This also ends the running command.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
