#!/usr/bin/env python3
"""Measures the CPU time of one run of each server, and the share of the programs' own instructions."""

import argparse
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

import metered
from benchmark import HERE, SERVERS, TARGET, Unmeasured

LIMIT_SECONDS = 300
# In old releases, the process of an executable is named after the memory file of its stub, or after the descriptor of that.
OWN_SAMPLE = re.compile(r"\s*(stormglass-stub|\d+|memfd:\S+)\s+(?!ffff\w{12})\w+ \((?!/memfd:stormglass-(stub|simulator))")


@dataclass(frozen=True)
class Case:
    """A table of speed/cases.toml."""

    name: str
    nodes: str
    requests: str = ""
    files: str = ""
    releases: list[list[str]] = field(default_factory=list)


@dataclass(frozen=True)
class Cost:
    cpu_seconds: float
    virtual_time: float
    own_seconds: float
    """0 without perf."""

    def __str__(self) -> str:
        share = f"{100 * self.own_seconds / self.cpu_seconds:.0f} %" if self.own_seconds else "-"
        return f"{self.cpu_seconds:.2f} | {share}"


class Project:
    """The folder of a case. It stays, with the profiles."""

    def __init__(self, case: Case) -> None:
        self.folder = TARGET / "cost" / case.name / "project"
        for files in [HERE / "speed", *([HERE.parents[2] / case.files] if case.files else [])]:
            shutil.copytree(files, self.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*logs", "*.toml"))
        prefix = Path("/usr")
        for source, release in case.releases:
            prefix = Path(subprocess.check_output([SERVERS / "install", HERE / source, release], text=True).strip())
            if (prefix / "deps").exists() and not (self.folder / "deps").exists():
                shutil.copytree(prefix / "deps", self.folder / "deps", symlinks=True, copy_function=os.link)
        self.path = ":".join(map(str, [prefix / "bin", *Path("/usr/lib/postgresql").glob("*/bin"), "/usr/bin", "/usr/sbin"]))
        nodes = case.nodes.replace("SERVE", "bash serve.sh {index}").replace("PREFIX", str(prefix))
        if case.requests:
            run = json.dumps(f"/usr/bin/python3 paced_requests.py {case.requests}")
            nodes += f'[nodes.requests]\nrun = {run}\nenv.PYTHONPATH = "deps"'
        else:
            subprocess.run(["cc", "-O", "-pthread", "-o", "calls", "calls.c"], cwd=self.folder, check=True)
        # Releases draw different faults and requests from a seed. So the nodes make both, at fixed times.
        for name, half in [("prepare", "1ms"), ("run", "15s")]:
            text = f'name = "{case.name}"\n{nodes}\n[faults]\nonly = []\nlatency = "1ms"\nlasts = "{half}"\nrecovery = "{half}"\n'
            (self.folder / f"{name}-old.toml").write_text(text)
            # A plan would take a second run.
            (self.folder / f"{name}.toml").write_text(f"{text}learned_plan = false\n")

    def run(self, command: list[str], manifest: str) -> metered.Ran:
        words = [*command, "campaign", manifest, "--seeds", "1", "--jobs", "1", "--shrink-runs", "0", "--out", "../logs"]
        env = {**os.environ, "PATH": self.path, "STORMGLASS_CACHE": str(self.folder.parent / "cache")}
        ran = metered.run(words, self.folder, env, LIMIT_SECONDS, lambda output: "VIOLATED" in output)
        if ran.status != 0:
            raise Unmeasured(ran.output)
        return ran

    def measure(self, command: str, nth: int, perf: str | None) -> Cost:
        """The cost of the run, without that of a command whose run ends at once."""
        suffix = ".toml"
        try:
            self.run([command], f"prepare{suffix}")
        except Unmeasured as error:
            if "learned_plan" not in str(error):
                raise
            suffix = "-old.toml"
            self.run([command], f"prepare{suffix}")
        start, whole = (self.cost(command, name + suffix, nth, perf) for name in ["prepare", "run"])
        return Cost(whole.cpu_seconds - start.cpu_seconds, whole.virtual_time, whole.own_seconds - start.own_seconds)

    def cost(self, command: str, manifest: str, nth: int, perf: str | None) -> Cost:
        if not perf:
            ran = self.run([command], manifest)
            return Cost(ran.cpu_seconds, virtual_time(ran), 0)
        # One sample is one millisecond. So the time of perf itself does not count.
        profile = str(self.folder.parent / f"perf-{nth}.data")
        record = [perf, "record", "-qNB", "-e", "cpu-clock:uk", "-c", "1000000", "-o", profile]
        # perf puts its own folders in front of the PATH.
        ran = self.run([*record, "env", f"PATH={self.path}", command], manifest)
        samples = subprocess.check_output([perf, "script", "-G", "-F", "comm,ip,dso", "-i", profile], text=True).splitlines()
        # The simulator's code also runs in the processes of executables.
        simulator = f"({os.path.realpath(command)})"
        own = [it for it in samples if OWN_SAMPLE.match(it) and simulator not in it]
        return Cost(len(samples) / 1000, virtual_time(ran), len(own) / 1000)


def virtual_time(ran: metered.Ran) -> float:
    number, milli = re.findall(r"([\d.]+)(m?)s simulated", ran.output)[-1]
    return float(number) / (1000 if milli else 1)


def main() -> None:
    cases = {name: Case(name, **table) for name, table in tomllib.loads((HERE / "speed/cases.toml").read_text()).items()}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commands", nargs="+", metavar="COMMAND", help="builds of stormglass; the ratio is last to first")
    parser.add_argument("--only", nargs="+", choices=cases, default=list(cases), metavar="CASE")
    parser.add_argument("--shares", action="store_true", help="measure the shares with perf, which must see the kernel")
    parser.add_argument("--rounds", type=int, default=1, help="the commands take so many turns, and the median counts")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")

    def find(name: str) -> str:
        return os.path.abspath(shutil.which(name) or parser.error(f"there is no program {name}"))

    commands, perf = [find(it) for it in options.commands], find("perf") if options.shares else None
    print("| case |", *(f"CPU s of {Path(it).name} | own |" for it in commands), "ratio |")
    print("|---|" + "---:|" * (2 * len(commands) + 1))
    ratios = {}
    for name in options.only:
        try:
            project = Project(cases[name])
            rounds = [[project.measure(it, nth, perf) for nth, it in enumerate(commands)] for _ in range(options.rounds)]
            costs = [sorted(own, key=lambda it: it.cpu_seconds)[len(own) // 2] for own in zip(*rounds, strict=True)]
            # A run may end a little after its recovery.
            if max(times := [it.virtual_time for it in costs]) > 1.05 * min(times):
                raise Unmeasured(f"the runs differ in their virtual time: {times}")
        except (Unmeasured, subprocess.CalledProcessError) as error:
            print(f"{name} is not measured: {error}", file=sys.stderr)
            continue
        ratios[name] = costs[-1].cpu_seconds / costs[0].cpu_seconds
        print(f"| {name} |", *(f"{it} |" for it in costs), f"{ratios[name]:.2f} |", flush=True)
    if servers := [ratio for name, ratio in ratios.items() if cases[name].requests]:
        print(f"\nThe geometric mean of the ratios of {len(servers)} servers is {statistics.geometric_mean(servers):.2f}.")
    sys.exit(len(ratios) < len(options.only))


if __name__ == "__main__":
    # This also ends the running command.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    main()
