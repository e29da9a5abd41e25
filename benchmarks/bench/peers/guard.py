#!/usr/bin/env python3
"""Counts the instructions of Stormglass in some workloads, and fails if one exceeds its figure in `guard.json`."""

import argparse
import contextlib
import ctypes
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

FOLDER = Path(__file__).resolve().parent

# The program of state machines, and the sizes of a short and a long run of each of its workloads.
MACHINES = "peer-stormglass"
SIZES = {"ping-pong": (100_000, 300_000), "raft": (20, 40)}

# The program of functions, and its function that clients call once per request.
FUNCTIONS = "peer-programs"
MARKER = "peer_programs::next"
# The requests of one seed, those before the count, and the counted ones: one of each client.
REQUESTS, SKIPPED, COUNTED = 4000, 400, 4

# Functions have a larger margin, since the code that exchanges their statics depends on the processor.
MARGINS = {MACHINES: 0.05, FUNCTIONS: 0.10}

# See ptrace(2).
TRACEME, PEEKTEXT, PEEKUSER, POKETEXT, POKEUSER, CONT, SINGLESTEP = 0, 1, 3, 4, 6, 7, 9
SETOPTIONS, TRACEFORK, EXITKILL = 0x4200, 0x2, 0x100000
RIP = 16 * 8
INT3 = 0xCC

LIBC = ctypes.CDLL(None, use_errno=True)
LIBC.ptrace.argtypes = [ctypes.c_long] * 4
LIBC.ptrace.restype = ctypes.c_long


def ptrace(request: int, pid: int = 0, address: int = 0, data: int = 0) -> int:
    ctypes.set_errno(0)
    value: int = LIBC.ptrace(request, pid, address, data)
    if error := ctypes.get_errno():
        raise OSError(error, f"ptrace: {os.strerror(error)}")
    return value


def run_to_trap(pid: int) -> int:
    """Continues a traced process, and returns the first one that reaches the breakpoint."""
    ptrace(CONT, pid)
    while True:
        pid, status = os.wait()
        if status >> 8 == signal.SIGTRAP and os.WIFSTOPPED(status):
            return pid
        if os.WIFSTOPPED(status):
            # These two signals report a fork, in the parent and in the child.
            number = os.WSTOPSIG(status)
            ptrace(CONT, pid, 0, 0 if number in (signal.SIGTRAP, signal.SIGSTOP) else number)


def step(pid: int) -> int:
    """Runs one instruction, and returns the address of the next one."""
    ptrace(SINGLESTEP, pid)
    if (number := os.WSTOPSIG(os.waitpid(pid, 0)[1])) != signal.SIGTRAP:
        sys.exit(f"a request has raised signal {number}, which costs more than all its instructions")
    return ptrace(PEEKUSER, pid, RIP)


def find_marker(program: str, pid: int) -> int:
    symbols = subprocess.check_output(["nm", "--demangle", program], text=True)
    symbol = re.search(rf"^(\w+) [tT] {MARKER}\b", symbols, re.MULTILINE)
    if not symbol:
        sys.exit(f"{program} has no function {MARKER}")
    base = Path(f"/proc/{pid}/maps").read_text().partition("-")[0]
    return int(base, 16) + int(symbol[1], 16)


def per_request(command: list[str]) -> float:
    """Single-steps some requests in the middle of a seed. Valgrind lacks the syscall user dispatch of functions."""
    pid = os.fork()
    if pid == 0:
        ptrace(TRACEME)
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        os.execv(command[0], [*command, str(REQUESTS)])
    os.waitpid(pid, 0)
    ptrace(SETOPTIONS, pid, 0, TRACEFORK | EXITKILL)
    marker = find_marker(command[0], pid)
    code = ptrace(PEEKTEXT, pid, marker)
    for _ in range(SKIPPED):
        ptrace(POKETEXT, pid, marker, code & ~0xFF | INT3)
        pid = run_to_trap(pid)
        ptrace(POKETEXT, pid, marker, code)
        ptrace(POKEUSER, pid, RIP, marker)
        address = step(pid)
    requests = instructions = 0
    while requests < COUNTED:
        previous, address = address, step(pid)
        # An instruction with the prefix REP stops after each round.
        instructions += address != previous
        requests += address == marker
    # Without the breakpoint, all processes run to their ends.
    with contextlib.suppress(ChildProcessError):
        run_to_trap(pid)
    return instructions / COUNTED


def under_valgrind(command: list[str], size: int) -> tuple[int, int]:
    """Returns the numbers of instructions and of events."""
    with tempfile.TemporaryDirectory() as folder:
        valgrind = ["valgrind", "--tool=callgrind", f"--callgrind-out-file={folder}/profile"]
        run = subprocess.run([*valgrind, *command, str(size)], capture_output=True, text=True, check=False)
    collected = re.search(r"Collected : (\d+)", run.stderr)
    if run.returncode != 0 or not collected:
        sys.exit(f"valgrind failed:\n{run.stderr}")
    return int(collected[1]), json.loads(run.stdout)["delivered"]


def per_event(command: list[str]) -> float:
    """Takes the difference between a long and a short run, which leaves out the start of the process."""
    (few, short), (more, long) = (under_valgrind(command, size) for size in SIZES[command[1]])
    return (more - few) / (long - short)


def build(package: str) -> str:
    """Returns the path of the program."""
    cargo = ["cargo", "build", "--release", "-p", package, "--message-format=json-render-diagnostics"]
    messages = map(json.loads, subprocess.check_output(cargo, cwd=FOLDER).splitlines())
    return next(str(message["executable"]) for message in messages if message.get("executable"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--write", action="store_true", help="replace the figures with the new counts")
    arguments = parser.parse_args()
    file = FOLDER / "guard.json"
    figures: dict[str, dict[str, int]] = json.loads(file.read_text())
    programs = {package: build(package) for package in figures}
    # A single step is faster if both processes share a core.
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    slower = []
    for package, rows in figures.items():
        measure = per_event if package == MACHINES else per_request
        for name, figure in rows.items():
            rows[name] = count = round(measure([programs[package], *name.split()]))
            print(f"{name:22}{count:8,} instructions, {count / figure - 1:+.1%} from {figure:,}", flush=True)
            if count > figure * (1 + MARGINS[package]):
                slower.append(f"`{name}` exceeds its figure by more than {MARGINS[package]:.0%}.")
    if arguments.write:
        file.write_text(json.dumps(figures, indent=2) + "\n")
    elif slower:
        sys.exit("\n".join([*slower, f"Remove the new work, or accept it with `{sys.argv[0]} --write`."]))


if __name__ == "__main__":
    main()
