#!/usr/bin/env python3
"""Measures the CPU time in which Stormglass finds real bugs of executables."""

import argparse
import filecmp
import json
import math
import os
import re
import shlex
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

import metered

HERE = Path(__file__).resolve().parent
SERVERS = HERE.parents[2] / "examples/servers"
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parents[2] / "target")).resolve()
CAMPAIGN = ["campaign", "stormglass.toml", "--jobs", "1"]
SEARCH = [*CAMPAIGN, "--shrink-runs", "1"]
FIRST_LOG = re.compile(r"VIOLATED in (?:seed (?P<seed>\d+)|the sweep): (?P<signature>.*): (?P<log>\S+), not yet shrunk")
SWEEPS = re.compile(r": sweeps \d+ step")
# The most deviations of a summary that counts as short.
SHORT = 8
# About as many runs as a campaign takes to remove deviations. The command `shrink` would simplify them for hundreds more.
REMOVAL_RUNS = 30
# A replay that passes tries variants of its log for minutes.
REPLAY_SECONDS = 30
EXACT_REPLAY_SECONDS = 180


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
    application: str = ""
    """Like `example`, but a folder beside this script."""
    detail: str = ""
    """Matches the text of the violation."""
    fault: str = ""
    """Matches the deviations of the log."""
    output: str = ""
    """Matches the full story, which has the output of the nodes."""
    without: str = ""
    """The log must still fail without the deviations that have this text."""
    message: str = ""
    """A text that its violation has, or that its runs print. The searches for the other bugs of its application list it as a known defect."""
    minimum: int = 0
    """The fewest deviations that are known to show the bug. Only a number above `SHORT` has an effect."""

    @property
    def group(self) -> str:
        """The bugs of a group share a mean. Recorded flows and stores are benchmarks with halves of their own."""
        return f"{self.kind}s-{self.half}" if self.kind in ("flow", "store") else self.half

    @property
    def failures(self) -> list[str]:
        """The alternatives of its signature."""
        return self.signature.split("|")

    @property
    def folders(self) -> list[Path]:
        return [SERVERS / self.example if self.example else HERE / (self.application or self.name), HERE / self.name]


@dataclass(frozen=True)
class Find:
    """A failure with the signature of the bug."""

    seed: int | None
    """None for the sweep."""
    cpu_seconds: float
    """The time from the start of its campaign to its first log."""
    log: Path
    """Shrinking overwrites this file."""

    @property
    def first_log(self) -> Path:
        return self.log.with_suffix(".first.json")

    def __str__(self) -> str:
        return "the sweep" if self.seed is None else f"seed {self.seed}"


@dataclass(frozen=True)
class Hunt:
    cpu_seconds: float
    """The limit, if the bug was missed."""
    found: bool
    remark: str = ""

    def __str__(self) -> str:
        return ", ".join(filter(None, [f"{self.cpu_seconds:.1f} s" if self.found else "missed", self.remark]))


class Unmeasured(Exception):
    """An installation or a command has failed, so there is neither a find nor a miss."""


def read_bugs() -> list[Bug]:
    return [Bug(name, **keys) for name, keys in tomllib.loads((HERE / "bugs.toml").read_text()).items()]


def siblings(bug: Bug) -> list[Bug]:
    """The other bugs of an application that fail the same check. A campaign writes only one log for them all."""
    others = [it for it in read_bugs() if it.message and it.name != bug.name and it.application == bug.application]
    return [it for it in others if set(it.failures) & set(bug.failures)]


def known_defect(bug: Bug) -> str:
    if not all(re.fullmatch(r"[\w ]+", it) for it in bug.failures):
        raise Unmeasured(f"{bug.name} has a `message`, so its `signature` must be plain texts with `|` between them")
    keys = {"name": bug.name, "failure": bug.failures, "output": bug.message}
    return "\n[[known]]\n" + "".join(f"{key} = {json.dumps(text)}\n" for key, text in keys.items())


def install(folders: list[Path], release: str) -> Path:
    """Installs a release of the last folder that has a file `releases`. Returns the folder of the installation."""
    releases = next(it for it in reversed(folders) if (it / "releases").exists())
    installed = subprocess.run([SERVERS / "install", releases, release], stdout=subprocess.PIPE, text=True, check=False)
    if installed.returncode != 0:
        raise Unmeasured(f"the release {release} cannot be installed")
    return Path(installed.stdout.strip())


def assemble(project: Path, folders: list[Path], prefix: Path) -> dict[str, str]:
    """Copies folders over each other into a project, and adds the libraries of an installation. Returns the variables for its commands.

    Files that the project already has stay untouched, so that its cache holds.
    """
    files: dict[Path, Path] = {}
    for folder in filter(Path.exists, [HERE / "shared", *folders]):
        for entry in folder.iterdir():
            if not (entry.name.endswith("logs") or entry.name in (".git", ".venv")):
                files |= {project / it.relative_to(folder): it for it in [entry, *entry.rglob("*")] if it.is_file()}
    for copy, source in files.items():
        if not (copy.exists() and filecmp.cmp(source, copy, shallow=False)):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(source, copy)
    if (prefix / "deps").exists() and not (project / "deps").exists():
        shutil.copytree(prefix / "deps", project / "deps", symlinks=True, copy_function=os.link)
    path = [prefix / "bin", prefix / "usr/bin", "/usr/bin", *Path("/usr/lib/postgresql").glob("*/bin"), os.environ["PATH"]]
    return {**os.environ, "PATH": ":".join(map(str, path)), "STORMGLASS_CACHE": str(project.parent / "cache")}


class Project:
    """A new folder with the files of a bug and a release. It stays, so that its logs can be replayed."""

    def __init__(self, command: str, bug: Bug, release: str) -> None:
        self.command, self.bug = command, bug
        prefix = install(bug.folders, release)
        (TARGET / "executables").mkdir(parents=True, exist_ok=True)
        parent = Path(tempfile.mkdtemp(prefix=f"{bug.name}-{release}-", dir=TARGET / "executables"))
        self.folder = parent / "project"
        self.env = assemble(self.folder, bug.folders, prefix)
        self.campaigns = 0
        if release == bug.bad:
            with (self.folder / "stormglass.toml").open("a") as manifest:
                manifest.writelines(map(known_defect, siblings(bug)))

    def run(self, words: list[str], limit: float, until: Callable[[str], object] = lambda _: False) -> metered.Ran:
        ran = metered.run([self.command, *words], self.folder, self.env, limit, until)
        with (self.folder.parent / "output").open("a") as file:
            file.write(f"$ {shlex.join([self.command, *words])}  # {ran.cpu_seconds:.1f} CPU s\n{ran.output}\n")
        if ran.status not in (None, 0, 1):
            raise Unmeasured(ran.output)
        return ran

    def candidate(self, output: str) -> re.Match[str] | None:
        """The first failure with the signature of the bug."""
        return next((it for it in FIRST_LOG.finditer(output) if re.search(self.bug.signature, it["signature"])), None)

    def may_show_bug(self, path: Path) -> bool:
        """Tests the patterns that need no replay."""
        bug, log = self.bug, json.loads(path.read_text())
        return bool(re.search(bug.detail, log["expected"]["detail"]) and re.search(bug.fault, json.dumps(log["deviations"])))

    def shows_bug(self, path: Path) -> bool:
        if not self.may_show_bug(path):
            return False
        bug, log = self.bug, json.loads(path.read_text())
        kept = [it for it in log["deviations"] if not bug.without or bug.without not in json.dumps(it)]
        if kept != log["deviations"]:
            path = path.with_suffix(".without.json")
            path.write_text(json.dumps({**log, "deviations": kept}))
        elif not bug.output:
            return True
        limit = EXACT_REPLAY_SECONDS if kept == log["deviations"] else REPLAY_SECONDS
        replay = self.run(["replay", str(path), "--story", "--full", "--json"], limit)
        # A story wraps its lines.
        return replay.status == 0 and bool(re.search(bug.output, re.sub(r'",\n\s*"\s*', " ", replay.output)))

    def campaign(self, flags: list[str], limit: float, shrinks: bool) -> tuple[metered.Ran, Find | None]:
        """Runs until the first find. If it `shrinks`, it ends at any first failure, with a summary if that may be the bug."""
        find: Find | None = None
        before = metered.ended_seconds()

        def is_over(output: str) -> bool:
            nonlocal find
            if find:
                return False
            if not (line := self.candidate(output)):
                return shrinks and bool(FIRST_LOG.search(output))
            seconds = sum(metered.descendants().values()) + metered.ended_seconds() - before
            find = Find(int(line["seed"]) if line["seed"] else None, seconds, self.folder / line["log"])
            shutil.copy(find.log, find.first_log)
            return not (shrinks and self.may_show_bug(find.first_log))

        self.campaigns += 1
        words = [*CAMPAIGN, "--fail-fast"] if shrinks else SEARCH
        ran = self.run([*words, *flags, "--out", f"../logs-{self.campaigns}"], limit, is_over)
        is_over(ran.output)
        return ran, find

    def shrink(self, find: Find, limit: float) -> tuple[float, Path | None]:
        """Shrinks a find whose campaign was stopped. Returns the time, and the shrunk log if its summary is complete."""
        if find.seed is None:
            # No flag repeats one run of the sweep.
            log = find.log.with_suffix(".shrunk.json")
            ran = self.run(["shrink", str(find.log), "--jobs", "1", "--runs", str(REMOVAL_RUNS), "--out", str(log)], limit)
            if ran.status != 0:
                return ran.cpu_seconds, None
            summary = self.run(["replay", str(log)], limit - ran.cpu_seconds)
            return ran.cpu_seconds + summary.cpu_seconds, log if summary.status == 0 else None
        ran, again = self.campaign(["--seeds", f"{find.seed}..{find.seed + 1}"], limit + find.cpu_seconds, shrinks=True)
        if not again:
            raise Unmeasured(f"{find} does not fail again; see {self.folder.parent}")
        return ran.cpu_seconds - again.cpu_seconds, None if ran.status is None else again.log

    def hunt(self, seed: int, limit: float, wants_summary: bool) -> Hunt:
        """Searches until the first log of the bug, or a short summary. The time that tells it from other failures does not count."""
        print(self.folder.parent, file=sys.stderr)
        spent, remark, fails_fast = 0.0, "", wants_summary
        sweep: list[str] = []
        while spent < limit:
            ran, find = self.campaign([*sweep, "--seeds", f"{seed}.."], limit - spent, fails_fast)
            if not find and fails_fast and (FIRST_LOG.search(ran.output) or ran.status == 1):
                # Another failure has come first. The campaign begins again, and now continues after such failures.
                fails_fast = False
                if not spent:
                    shutil.rmtree(self.env["STORMGLASS_CACHE"], ignore_errors=True)
                continue
            if not find:
                if ran.status is not None:
                    raise Unmeasured(ran.output)
                break
            found_at = spent + find.cpu_seconds
            spent += ran.cpu_seconds
            if not wants_summary:
                if spent <= limit and self.shows_bug(find.log):
                    print(find.log, file=sys.stderr)
                    return Hunt(spent, True, str(find))
            elif self.may_show_bug(find.first_log):
                log = None if ran.status is None else find.log
                if not fails_fast and spent < limit:
                    seconds, log = self.shrink(find, limit - spent)
                    spent += seconds
                if self.shows_bug(best := log or find.log):
                    print(best, file=sys.stderr)
                    remark = f"{find} after {found_at:.1f} s, {deviations(find.first_log)} to {deviations(best)} deviations"
                    if log and spent <= limit and deviations(log) <= max(SHORT, self.bug.minimum):
                        return Hunt(spent, True, remark)
            # The same campaign would write no further log for this signature.
            seed = seed if find.seed is None else find.seed + 1
            sweep = ["--sweep", "0"] if find.seed is None or SWEEPS.search(ran.output) else sweep
        return Hunt(limit, False, remark)


def deviations(log: Path) -> int:
    return len(json.loads(log.read_text())["deviations"])


def row(*cells: object) -> None:
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def measure(commands: list[str], bugs: list[Bug], first_seed: int, limit: float, wants_summary: bool) -> bool:
    """Prints the hunts, and their means for each half. Returns false if a bug had to be left out."""
    row("bug", "half", *commands)
    row("---", "---", *["---:"] * len(commands))
    halves: dict[str, list[list[Hunt]]] = {}
    for bug in bugs:
        hunts: list[Hunt] = []
        try:
            hunts.extend(Project(command, bug, bug.bad).hunt(first_seed, limit, wants_summary) for command in commands)
            halves.setdefault(bug.group, []).append(hunts)
        except Unmeasured as error:
            print(f"{bug.name}: {error}", file=sys.stderr)
        row(bug.name, bug.group, *hunts, *["not measured"] * (len(commands) - len(hunts)))
    for half, rows in halves.items():
        columns = list(zip(*rows, strict=True))
        means = [statistics.geometric_mean(hunt.cpu_seconds for hunt in column) for column in columns]
        row("found", half, *(f"{sum(hunt.found for hunt in column)} of {len(rows)}" for column in columns))
        row("geometric mean", half, f"{means[0]:.1f} s", *(f"{it:.1f} s, {it / means[0]:.2f} times as long" for it in means[1:]))
    return sum(map(len, halves.values())) == len(bugs)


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
    bugs = read_bugs()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", type=executable, help="the path of stormglass")
    parser.add_argument("bugs", nargs="*", default=[], help="names in bugs.toml, or `tuning` or `held-out`, also after `flows-` or `stores-` (default: all)")
    parser.add_argument("--first-seed", type=int, default=0, metavar="SEED", help="(default: 0)")
    parser.add_argument("--limit", type=float, default=180, metavar="SECONDS", help="CPU time for each bug (default: 180)")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--against", type=executable, metavar="COMMAND", help="also measure this command, and compare")
    mode.add_argument("--fixed", type=int, metavar="SEEDS", help="run so many seeds of each fixed release instead")
    parser.add_argument("--shrinking", action="store_true", help=f"measure until a summary with at most {SHORT} deviations")
    options = parser.parse_intermixed_args()
    if unknown := set(options.bugs) - {name for bug in bugs for name in (bug.name, bug.group)}:
        parser.error(f"there is no bug {min(unknown)}; see {HERE / 'bugs.toml'}")
    if options.shrinking and options.fixed is not None:
        parser.error("--fixed has no failures to shrink; leave out --shrinking")
    if not options.limit > 0:
        parser.error("--limit must be more than 0")
    bugs = [bug for bug in bugs if not options.bugs or {bug.name, bug.group} & set(options.bugs)]
    if options.fixed is None:
        commands = list(filter(None, [options.command, options.against]))
        return measure(commands, bugs, options.first_seed, options.limit, options.shrinking)
    seeds = f"{options.first_seed}..{options.first_seed + options.fixed}"
    if not (passed := [check_fixed(options.command, bug, seeds) for bug in bugs if bug.fixed]):
        parser.error("none of these bugs has a fixed release")
    return all(passed)


if __name__ == "__main__":
    # This also ends the running campaign.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(0 if main() else 1)
