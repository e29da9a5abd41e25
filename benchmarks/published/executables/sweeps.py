#!/usr/bin/env python3
"""Measures the CPU time and the memory of whole sweeps of real applications."""

import argparse
import hashlib
import json
import math
import os
import re
import shlex
import shutil
import signal
import statistics
import sys
import time
import tomllib
from collections.abc import Callable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import metered
from benchmark import (
    CAMPAIGN,
    HERE,
    TARGET,
    Unmeasured,
    assemble,
    executable,
    install,
    read_bugs,
    row,
)
from pseudoterminal import cpu_seconds, megabytes

SEARCH = [*CAMPAIGN, "--shrink-runs", "0", "--seeds", "1", "--json", "--out", "../logs"]
# A campaign prints the first line after its fault-free run, and the second when it has listed the runs of its sweep.
BEGINS = re.compile(r": begins on 1 thread")
LISTED = re.compile(r": sweeps \d+ ")
FIRST_PASS = re.compile(r": the first pass is complete")
# Each poll reads the PSS, which walks all page tables.
POLL_SECONDS = 3
# After five real minutes, a sweep of flows gives its turn to the seed, which would count as the cost of the sample's runs.
SAMPLE_REAL_SECONDS = 290


@dataclass(frozen=True)
class Application:
    """A table of sweeps.toml, or the bad release of a bug."""

    name: str
    folders: list[Path]
    """Folders beside this script. The files of a later folder replace those of an earlier one."""
    release: str = ""
    """A line of the file `releases`."""
    checkout: str = ""
    """For an application that no registry has: the variable that names its checkout, which has its libraries in `.venv`."""


@dataclass(frozen=True)
class Sweep:
    """The figures of one campaign."""

    runs: int
    runs_left: int
    cpu_seconds: float
    """The time of the whole campaign. For a sample, it ends at the interrupt."""
    start_seconds: float | None
    """The time until the runs were listed, if the campaign has said so."""
    megabytes: float
    """The peak of the sampled PSS of all processes."""
    findings: list[str]

    @property
    def has_ended(self) -> bool:
        return self.runs_left == 0

    @property
    def whole_seconds(self) -> float:
        """The time of the whole sweep. If the sweep has not ended, each remaining run counts as the mean run so far."""
        return self.cpu_seconds + self.runs_left * (self.cpu_seconds - (self.start_seconds or 0)) / self.runs


class Meter:
    """Watches a campaign, and decides when its sample is complete."""

    def __init__(self, sample_seconds: float) -> None:
        self.sample_seconds, self.before = sample_seconds, cpu_seconds()
        self.start_seconds: float | None = None
        self.interrupt_seconds: float | None = None
        self.megabytes, self.deadline = 0.0, math.inf

    def has_sample(self, output: str) -> bool:
        self.megabytes = max(self.megabytes, sum(megabytes(f"{it}/smaps_rollup", "Pss") for it in metered.descendants()))
        if self.sample_seconds < math.inf and BEGINS.search(output):
            self.deadline = min(self.deadline, time.monotonic() + SAMPLE_REAL_SECONDS)
        if not LISTED.search(output):
            return False
        seconds = cpu_seconds() - self.before
        if self.start_seconds is None:
            self.start_seconds = seconds
        if seconds - self.start_seconds >= self.sample_seconds or time.monotonic() >= self.deadline:
            self.interrupt_seconds = seconds
        return self.interrupt_seconds is not None


class Project:
    """The folder of an application. It stays, with the output and the replay logs of its latest measurement."""

    def __init__(self, application: Application) -> None:
        self.parent = TARGET / "sweeps" / application.name
        self.folder, self.output = self.parent / "project", self.parent / "output"
        folders = application.folders
        if not application.checkout:
            prefix = install(folders, application.release)
        elif (checkout := os.environ.get(application.checkout)) and (prefix := Path(checkout, ".venv").absolute()).is_dir():
            folders = [prefix.parent, *folders]
        else:
            raise Unmeasured(f"set {application.checkout} to a checkout that has its libraries in .venv")
        installation, stamp = f"{prefix} {prefix.stat().st_mtime_ns}", self.parent / "installation"
        if not (stamp.exists() and stamp.read_text() == installation):
            shutil.rmtree(self.parent, ignore_errors=True)
        self.env = assemble(self.folder, folders, prefix)
        stamp.write_text(installation)
        (self.parent / "env").write_text("".join(f"export {it}={shlex.quote(self.env[it])}\n" for it in ("PATH", "STORMGLASS_CACHE")))

    def run(self, words: list[str], cache: Path, limit: float, until: Callable[[str], object], interrupts: bool = False) -> metered.Ran:
        shutil.rmtree(self.parent / "logs", ignore_errors=True)
        ran = metered.run(words, self.folder, {**self.env, "STORMGLASS_CACHE": str(cache)}, limit, until, interrupts, POLL_SECONDS)
        with self.output.open("a") as file:
            file.write(f"$ {shlex.join(words)}  # {ran.cpu_seconds:.1f} CPU s\n{ran.output}\n")
        return ran

    def warm_up(self, command: str, limit: float) -> None:
        """Fills a cache up to the fault-free run. Later campaigns get a copy, so they cannot reuse the results of a sweep."""
        build = hashlib.sha256(Path(command).read_bytes()).hexdigest()[:12]
        warm, cache = self.parent / f"warm-cache-{build}", Path(self.env["STORMGLASS_CACHE"])
        self.output.unlink(missing_ok=True)
        ran = self.run([command, *SEARCH, "--sweep", "0"], warm, limit, BEGINS.search)
        if not BEGINS.search(ran.output) or "this fails without any fault" in ran.output:
            raise Unmeasured(f"the fault-free run has not passed; see {self.output}")
        shutil.rmtree(cache, ignore_errors=True)
        shutil.copytree(warm, cache, symlinks=True)

    def first_pass(self, command: str, limit: float) -> float:
        """The CPU time from an empty cache to the end of the sweep's first pass."""
        cache = Path(self.env["STORMGLASS_CACHE"])
        shutil.rmtree(cache, ignore_errors=True)
        self.output.unlink(missing_ok=True)
        ran = self.run([command, *CAMPAIGN, "--out", "../logs"], cache, limit, FIRST_PASS.search)
        if not FIRST_PASS.search(ran.output):
            raise Unmeasured(f"the first pass has not ended; see {self.output}")
        return ran.cpu_seconds

    def sweep(self, command: str, flags: list[str], sample_seconds: float, limit: float) -> Sweep:
        meter = Meter(sample_seconds)
        ran = self.run([command, *SEARCH, "--sweep", "all", *flags], Path(self.env["STORMGLASS_CACHE"]), limit, meter.has_sample, interrupts=True)
        if ran.status is None:
            raise Unmeasured(f"the campaign needs more than {limit:g} CPU s; raise --limit, or use --sample")
        report = report_in(ran.output)
        runs, runs_left = (report.get("facts", {}).get(f"sweep: {it}", {}).get("total", 0) for it in ("runs", "runs left"))
        if not runs:
            raise Unmeasured(f"the campaign has swept nothing; see {self.output}")
        findings = sorted(it["signature"] for it in report["failures"])
        return Sweep(runs, runs_left, meter.interrupt_seconds or ran.cpu_seconds, meter.start_seconds, meter.megabytes, findings)


def report_in(output: str) -> dict[str, Any]:
    """The object of `--json`, which follows the lines of progress. It is empty if the command has printed none."""
    start = re.search(r"(?m)^\{", output)
    return json.JSONDecoder().raw_decode(output, start.start())[0] if start else {}


def read_sweeps(path: Path) -> dict[str, Sweep]:
    return {name: Sweep(**figures) for name, figures in json.loads(path.read_text()).items()}


def save(path: Path, name: str, sweep: Sweep) -> None:
    sweeps = (read_sweeps(path) if path.exists() else {}) | {name: sweep}
    path.write_text(json.dumps({name: asdict(it) for name, it in sweeps.items()}, indent=2) + "\n")


def print_sweep(name: str, sweep: Sweep) -> None:
    runs = sweep.runs if sweep.has_ended else f"{sweep.runs} of {sweep.runs + sweep.runs_left}"
    whole = f"{'' if sweep.has_ended else 'about '}{sweep.whole_seconds:.0f}"
    findings = "; ".join(sweep.findings).replace("|", r"\|")
    row(name, "yes" if sweep.has_ended else "no", runs, f"{sweep.cpu_seconds:.0f}", whole, f"{sweep.megabytes:.0f}", findings)


def print_comparison(sweeps: dict[str, Sweep], others: dict[str, Sweep]) -> None:
    pairs = {name: (sweep, others[name]) for name, sweep in sweeps.items() if name in others}
    ratios = {name: (other.whole_seconds / it.whole_seconds, it.megabytes / other.megabytes) for name, (it, other) in pairs.items()}
    print()
    row("application", "times cheaper", "times the memory", "findings that only the other command has")
    row("---", "---:", "---:", "---")
    for name, (sweep, other) in pairs.items():
        row(name, f"{ratios[name][0]:.1f}", f"{ratios[name][1]:.2f}", "; ".join(it for it in other.findings if it not in sweep.findings))
    if ratios:
        cheaper, memory = map(statistics.geometric_mean, zip(*ratios.values(), strict=True))
        row(f"geometric mean of {len(ratios)}", f"{cheaper:.1f}", f"{memory:.2f}", "")


def measure(applications: list[Application], options: argparse.Namespace) -> dict[str, Sweep]:
    row("application", "ended", "swept runs", "CPU s", "CPU s of the whole sweep", "peak MB", "findings")
    row("---", "---", *["---:"] * 4, "---")
    sweeps: dict[str, Sweep] = {}
    for application in applications:
        try:
            project = Project(application)
            project.warm_up(options.command, options.limit)
            sweeps[application.name] = sweep = project.sweep(options.command, options.flags, options.sample, options.limit)
        except Unmeasured as error:
            print(f"{application.name}: {error}", file=sys.stderr)
            row(application.name, "not measured", *[""] * 5)
            continue
        print_sweep(application.name, sweep)
        if options.save:
            save(options.save, application.name, sweep)
    if seconds := [it.whole_seconds for it in sweeps.values()]:
        row("median", "", "", "", f"{statistics.median(seconds):.0f}", "", "")
        row("worst", "", "", "", f"{max(seconds):.0f}", "", "")
    return sweeps


def measure_first_passes(applications: list[Application], command: str, limit: float) -> bool:
    """Prints the time of each first pass. Returns true if all have ended."""
    row("application", "CPU s up to the end of the first pass")
    row("---", "---:")
    ended = 0
    for application in applications:
        try:
            row(application.name, f"{Project(application).first_pass(command, limit):.0f}")
            ended += 1
        except Unmeasured as error:
            print(f"{application.name}: {error}", file=sys.stderr)
            row(application.name, "not measured")
    return ended == len(applications)


def prepare(application: Application, command: str, limit: float) -> bool:
    """Prints the command that starts a campaign by hand. Returns true if the fault-free run has passed."""
    try:
        project = Project(application)
        project.warm_up(command, limit)
    except Unmeasured as error:
        print(f"{application.name}: {error}", file=sys.stderr)
        return False
    print(f"(cd {shlex.quote(str(project.folder))} && . ../env && {shlex.join([command, *CAMPAIGN])})", flush=True)
    return True


def main() -> bool:
    tables = tomllib.loads((HERE / "sweeps.toml").read_text())
    usual = {name: Application(name, **keys | {"folders": [HERE / it for it in keys["folders"]]}) for name, keys in tables.items()}
    known = {bug.name: Application(bug.name, bug.folders, bug.bad) for bug in read_bugs()} | usual
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", type=executable, help="the path of stormglass")
    parser.add_argument("applications", nargs="*", default=list(usual), help="names in sweeps.toml or bugs.toml (default: all of sweeps.toml)")
    parser.add_argument("--sample", type=float, default=math.inf, metavar="SECONDS", help="interrupt each sweep after this CPU time, and estimate the rest")
    parser.add_argument("--limit", type=float, default=1800, metavar="SECONDS", help="CPU time after which a campaign is given up (default: 1800)")
    parser.add_argument("--flags", type=shlex.split, default=[], help="further flags of the measured campaigns, as in --flags='--twice'")
    parser.add_argument("--save", type=Path, metavar="FILE.json", help="add the figures to this file")
    parser.add_argument("--against", type=Path, metavar="FILE.json", help="compare with the saved figures of another command")
    parser.add_argument("--prepare", action="store_true", help="only install the applications, and fill their caches")
    parser.add_argument("--first-pass", action="store_true", help="measure only up to the end of the first pass, with an empty cache")
    options = parser.parse_intermixed_args()
    if unknown := set(options.applications) - set(known):
        parser.error(f"there is no application {min(unknown)}; see {HERE / 'sweeps.toml'}")
    if not (options.sample > 0 and options.limit > 0):
        parser.error("--sample and --limit must be more than 0")
    if options.save and not options.save.parent.is_dir():
        parser.error(f"--save: there is no folder {options.save.parent}")
    try:
        others = read_sweeps(options.against) if options.against else None
    except (OSError, ValueError, TypeError, AttributeError) as error:
        parser.error(f"--against needs a file that --save has written: {error}")
    applications = [known[name] for name in dict.fromkeys(options.applications)]
    if options.prepare:
        passed = [prepare(it, options.command, options.limit) for it in applications]
        return all(passed)
    if options.first_pass:
        return measure_first_passes(applications, options.command, options.limit)
    sweeps = measure(applications, options)
    if others is not None:
        print_comparison(sweeps, others)
    return len(sweeps) == len(applications)


if __name__ == "__main__":
    # This also ends the running campaign.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # A background job ignores Ctrl-C, and its campaigns would then ignore the end of their samples.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    sys.exit(0 if main() else 1)
