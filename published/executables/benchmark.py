#!/usr/bin/env python3
"""Measures the CPU time in which Stormglass finds real bugs of executables."""

import argparse
import json
import math
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

import metered

HERE = Path(__file__).resolve().parent
SERVERS = HERE.parents[1] / "examples/servers"
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parents[1] / "target")).resolve()
CAMPAIGN = ["campaign", "stormglass.toml", "--jobs", "1"]
SEARCH = [*CAMPAIGN, "--shrink-runs", "1"]
FIRST_LOG = re.compile(r"VIOLATED in (?:seed (?P<seed>\d+)|the sweep): (?P<signature>.*): (?P<log>\S+), not yet shrunk")
SWEEPS = re.compile(r": sweeps \d+ step")
SHRUNK = re.compile(r"(\d+) deviations? shrunk to (\d+)")
UNFINISHED = re.compile(r": (\d+) deviations left.*: (\d+) deviations? left", re.DOTALL)
# A replay that passes tries variants of its log for minutes.
REPLAY_SECONDS = 30


@dataclass(frozen=True)
class Bug:
    """A table of bugs.toml. A failure is this bug if it matches all the regular expressions."""

    name: str
    half: str
    kind: str
    summary: str
    report: str
    bad: str
    """The release with the bug: a line of the file `releases`."""
    signature: str
    """Matches the signature of the failure."""
    fixed: str = ""
    """A release with the fix, if there is one."""
    example: str = ""
    """The folder of examples/servers with its `releases`, and the files that its own folder lacks."""
    detail: str = ""
    """Matches the text of the violation."""
    fault: str = ""
    """Matches the deviations of the log."""
    output: str = ""
    """Matches the full story, which has the output of the nodes."""
    without: str = ""
    """The log must still fail without the deviations that have this text."""


@dataclass(frozen=True)
class Hunt:
    cpu_seconds: float
    """The limit, if the bug was missed."""
    seed: int | Literal["sweep"] | None

    def __str__(self) -> str:
        finder = "the sweep" if self.seed == "sweep" else f"seed {self.seed}"
        return "missed" if self.seed is None else f"{self.cpu_seconds:.1f} s, {finder}"


@dataclass(frozen=True)
class Shrinking:
    """The work from the first log of a failure to its shrunk log, summary and page."""

    cpu_seconds: float
    run_seconds: float
    """The time of the processes that have started the system and run the seed. 0 for old commands, which have none."""
    before: int
    after: int

    def __str__(self) -> str:
        return f"{self.before} to {self.after} deviations, {self.cpu_seconds:.1f} s"


class Unmeasured(Exception):
    """An installation or a command has failed, so there is neither a find nor a miss."""


class Project:
    """A new folder with the files of a bug and a release. It stays, so that its logs can be replayed."""

    def __init__(self, command: str, bug: Bug, release: str) -> None:
        self.command, self.bug = command, bug
        source = SERVERS / bug.example if bug.example else HERE / bug.name
        installed = subprocess.run([SERVERS / "install", source, release], stdout=subprocess.PIPE, text=True, check=False)
        if installed.returncode != 0:
            raise Unmeasured(f"the release {release} cannot be installed")
        prefix = Path(installed.stdout.strip())
        (TARGET / "executables").mkdir(parents=True, exist_ok=True)
        parent = Path(tempfile.mkdtemp(prefix=f"{bug.name}-{release}-", dir=TARGET / "executables"))
        self.folder = parent / "project"
        for files in filter(Path.exists, [HERE / "shared", source, HERE / bug.name]):
            shutil.copytree(files, self.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*logs"))
        if (prefix / "deps").exists():
            shutil.copytree(prefix / "deps", self.folder / "deps", symlinks=True, copy_function=os.link)
        path = [prefix / "bin", prefix / "usr/bin", "/usr/bin", *Path("/usr/lib/postgresql").glob("*/bin"), os.environ["PATH"]]
        self.env = {**os.environ, "PATH": ":".join(map(str, path)), "STORMGLASS_CACHE": str(parent / "cache")}

    def run(self, words: list[str], limit: float, until: Callable[[str], object] = lambda _: False) -> metered.Ran:
        ran = metered.run([self.command, *words], self.folder, self.env, limit, until)
        with (self.folder.parent / "output").open("a") as file:
            file.write(ran.output)
        if ran.status not in (None, 0, 1):
            raise Unmeasured(ran.output)
        return ran

    def candidate(self, output: str) -> re.Match[str] | None:
        """The first failure with the signature of the bug."""
        return next((it for it in FIRST_LOG.finditer(output) if re.search(self.bug.signature, it["signature"])), None)

    def shows_bug(self, path: Path) -> bool:
        bug, log = self.bug, json.loads(path.read_text())
        if not (re.search(bug.detail, log["expected"]["detail"]) and re.search(bug.fault, json.dumps(log["deviations"]))):
            return False
        kept = [it for it in log["deviations"] if not bug.without or bug.without not in json.dumps(it)]
        if kept != log["deviations"]:
            path = path.with_suffix(".without.json")
            path.write_text(json.dumps({**log, "deviations": kept}))
        elif not bug.output:
            return True
        replay = self.run(["replay", str(path), "--story", "--full", "--json"], REPLAY_SECONDS)
        # A story wraps its lines.
        return replay.status == 0 and bool(re.search(bug.output, re.sub(r'",\n\s*"\s*', " ", replay.output)))

    def hunt(self, seed: int, limit: float) -> Hunt:
        """Searches until the first log of the bug. The time that tells it from other failures does not count."""
        spent = 0.0
        sweep: list[str] = []
        while spent < limit:
            ran = self.run([*SEARCH, *sweep, "--seeds", f"{seed}.."], limit - spent, self.candidate)
            spent += ran.cpu_seconds
            if not (found := self.candidate(ran.output)):
                if ran.status is not None:
                    raise Unmeasured(ran.output)
                break
            if spent <= limit and self.shows_bug(self.folder / found["log"]):
                print(self.folder / found["log"], file=sys.stderr)
                return Hunt(spent, int(found["seed"]) if found["seed"] else "sweep")
            # The same campaign would write no further log for this signature.
            seed = int(found["seed"]) + 1 if found["seed"] else seed
            sweep = ["--sweep", "0"] if SWEEPS.search(ran.output) else sweep
        return Hunt(limit, None)

    def shrink(self, seed: int | Literal["sweep"], limit: float) -> Shrinking:
        found = run = 0.0

        def note_times(output: str) -> None:
            nonlocal found, run
            if not found and FIRST_LOG.search(output):
                found, run = sum(metered.descendants().values()), metered.seconds_below_command()

        runs = ["1", "--sweep", "all", "--fail-fast"] if seed == "sweep" else [f"{seed}..{seed + 1}"]
        ran = self.run([*CAMPAIGN, "--seeds", *runs], limit, note_times)
        if not found or not (sizes := SHRUNK.search(ran.output) or UNFINISHED.search(ran.output)):
            raise Unmeasured(f"the shrinking of seed {seed} is too short or too long; see {self.folder.parent}")
        return Shrinking(ran.cpu_seconds - found, run, int(sizes[1]), int(sizes[2]))


def row(*cells: object) -> None:
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def measure(commands: list[str], bugs: list[Bug], first_seed: int, limit: float) -> bool:
    """Prints the hunts, and their means for each half. Returns false if a bug had to be left out."""
    row("bug", "half", *commands)
    row("---", "---", *["---:"] * len(commands))
    halves: dict[str, list[list[Hunt]]] = {}
    for bug in bugs:
        hunts: list[Hunt] = []
        try:
            hunts.extend(Project(command, bug, bug.bad).hunt(first_seed, limit) for command in commands)
            halves.setdefault(bug.half, []).append(hunts)
        except Unmeasured as error:
            print(f"{bug.name}: {error}", file=sys.stderr)
        row(bug.name, bug.half, *hunts, *["not measured"] * (len(commands) - len(hunts)))
    for half, rows in halves.items():
        columns = list(zip(*rows, strict=True))
        means = [statistics.geometric_mean(hunt.cpu_seconds for hunt in column) for column in columns]
        row("found", half, *(f"{sum(hunt.seed is not None for hunt in column)} of {len(rows)}" for column in columns))
        row("geometric mean", half, f"{means[0]:.1f} s", *(f"{it:.1f} s, {it / means[0]:.1f} times as long" for it in means[1:]))
    return sum(map(len, halves.values())) == len(bugs)


def measure_shrinking(commands: list[str], bugs: list[Bug], first_seed: int, limit: float) -> bool:
    """Prints how each command shrinks its first find, and the time of the first command in runs of that seed."""

    def shrink(command: str, bug: Bug) -> Shrinking | None:
        try:
            project = Project(command, bug, bug.bad)
            if (seed := project.hunt(first_seed, limit).seed) is None:
                raise Unmeasured("it is missed")
            return project.shrink(seed, limit)
        except Unmeasured as error:
            print(f"{bug.name}: {error}", file=sys.stderr)
            return None

    row("bug", "time in runs", *commands)
    row("---", *["---:"] * (1 + len(commands)))
    ratios = []
    for bug in bugs:
        results = [shrink(command, bug) for command in commands]
        ratio = ""
        if (first := results[0]) and first.run_seconds:
            ratios.append(first.cpu_seconds / first.run_seconds)
            ratio = f"{ratios[-1]:.0f}"
        row(bug.name, ratio, *(it or "not measured" for it in results))
    row("median", f"{statistics.median(ratios):.0f}" if ratios else "", *[""] * len(commands))
    return len(ratios) == len(bugs)


def check_fixed(command: str, bug: Bug, seeds: str) -> bool:
    """Prints the verdict on the fixed release of a bug. Returns true if it passes."""
    try:
        project = Project(command, bug, bug.fixed)
        ran = project.run([*SEARCH, "--seeds", seeds], math.inf)
    except Unmeasured as error:
        print(f"{bug.name} {bug.fixed}: not run: {error}")
        return False
    verdict = "passed" if ran.status == 0 else f"FAILED; see {project.folder.parent}"
    print(f"{bug.name} {bug.fixed}: {verdict}", *re.findall(r"  (?:VIOLATED )?in \d+ of .*", ran.output), sep="\n", flush=True)
    return ran.status == 0


def executable(name: str) -> str:
    if not (path := shutil.which(name)):
        raise argparse.ArgumentTypeError(f"{name} is no executable; give the path of stormglass")
    return os.path.abspath(path)


def main() -> bool:
    bugs = [Bug(name, **keys) for name, keys in tomllib.loads((HERE / "bugs.toml").read_text()).items()]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", type=executable, help="the path of stormglass")
    parser.add_argument("bugs", nargs="*", default=[], help="names in bugs.toml, `tuning` or `held-out` (default: all)")
    parser.add_argument("--first-seed", type=int, default=0, metavar="SEED", help="(default: 0)")
    parser.add_argument("--limit", type=float, default=180, metavar="SECONDS", help="CPU time for each bug (default: 180)")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--against", type=executable, metavar="COMMAND", help="also measure this command, and compare")
    mode.add_argument("--fixed", type=int, metavar="SEEDS", help="run so many seeds of each fixed release instead")
    parser.add_argument("--shrinking", action="store_true", help="measure the shrinking of each find instead")
    options = parser.parse_intermixed_args()
    if unknown := set(options.bugs) - {name for bug in bugs for name in (bug.name, bug.half)}:
        parser.error(f"there is no bug {min(unknown)}; see {HERE / 'bugs.toml'}")
    if options.shrinking and options.fixed is not None:
        parser.error("--fixed has no failures to shrink; leave out --shrinking")
    if not options.limit > 0:
        parser.error("--limit must be more than 0")
    bugs = [bug for bug in bugs if not options.bugs or {bug.name, bug.half} & set(options.bugs)]
    if options.fixed is None:
        commands = list(filter(None, [options.command, options.against]))
        return (measure_shrinking if options.shrinking else measure)(commands, bugs, options.first_seed, options.limit)
    seeds = f"{options.first_seed}..{options.first_seed + options.fixed}"
    if not (passed := [check_fixed(options.command, bug, seeds) for bug in bugs if bug.fixed]):
        parser.error("none of these bugs has a fixed release")
    return all(passed)


if __name__ == "__main__":
    # This also ends the running campaign.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(0 if main() else 1)
