#!/usr/bin/env python3
"""Shows without the simulator that SQLite loses commits which follow a failed sync of its WAL.

Needs strace, which fails the syncs of one writer. On Linux, the pages of such a sync stay readable, and reach the disk
only if they are written again. A second writer commits. The script then puts zeros into the pages that only the first
one has written, as a power failure would. In the control, no sync fails.
With the argument `turso`, it does the same with Turso.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm

PAGE = 4096
module = sys.argv[1] if len(sys.argv) > 1 else "sqlite3"
library = __import__(module)

if len(sys.argv) > 2:
    connection = library.connect(sys.argv[2], isolation_level=None)
    try:
        for statement in ["PRAGMA journal_mode = wal", "PRAGMA synchronous = FULL", *sys.argv[3:]]:
            connection.execute(statement).fetchall()
    except BaseException as error:  # noqa: BLE001 - Turso panics
        print("the commit has failed:", error, flush=True)
        os._exit(3)
    os._exit(0)


def write(database: Path, *statements: str, fails: bool = False) -> set[int]:
    """Runs a writer, which ends without a checkpoint. Returns the pages of the WAL that it has written."""
    strace = ["strace", "-qq", "-s0", "-P", f"{database}-wal", "-e", "trace=pwrite64,pwritev,fsync,fdatasync"]
    faults = ["-e", "inject=fsync,fdatasync:error=EIO"] if fails else []
    command = [*strace, *faults, sys.executable, __file__, module, str(database), *statements]
    writer = subprocess.run(command, stderr=subprocess.PIPE, text=True, check=False)
    calls = writer.stderr
    assert ("INJECTED" in calls) if fails else (writer.returncode == 0), calls
    writes = [(int(at), int(length)) for at, length in re.findall(r"^pwrite.* (\d+)\) += (\d+)$", calls, re.MULTILINE)]
    return {page for at, length in writes for page in range(at // PAGE, (at + length - 1) // PAGE + 1)}


def trial(directory: Path, fault: bool) -> bool:
    database, wal = directory / "test.db", directory / "test.db-wal"
    write(database, "CREATE TABLE notes (note)")
    synced = wal.read_bytes()
    first = write(database, "INSERT INTO notes VALUES (zeroblob(20000))", fails=fault)
    second = write(database, "INSERT INTO notes VALUES ('acknowledged')")
    assert first and second, "strace has seen no writes"
    lost = first - second if fault else set()
    print("pages of the WAL that have not reached the disk:", sorted(lost))
    with wal.open("r+b") as file:
        for page in lost:
            file.seek(page * PAGE)
            file.write(synced[page * PAGE :][:PAGE].ljust(PAGE, b"\0"))
    rows = library.connect(str(database)).execute("SELECT note FROM notes WHERE note = 'acknowledged'").fetchall()
    print("after the power failure:", rows)
    return bool(rows)


confirm.run(trial)
