#!/usr/bin/env python3
"""Shows without the simulator that a kill during a checkpoint leaves a database with MVCC that Turso cannot open.

Needs strace, which sends SIGKILL before the Nth `ftruncate` of a writer. The control uses the WAL without MVCC.
"""

import signal
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm

turso = __import__("turso")  # mypy would take this folder for the package

if len(sys.argv) > 1:
    connection = turso.connect(sys.argv[1], isolation_level=None)
    connection.execute(f"PRAGMA journal_mode = {sys.argv[2]}").fetchall()
    connection.execute("CREATE TABLE numbers (number INTEGER)")
    connection.execute("INSERT INTO numbers VALUES (1)")
    print("committed", flush=True)
    connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
    sys.exit()


def trial(directory: Path, fault: bool) -> bool:
    results = []
    for nth in range(1, 6):
        database = f"{directory}/{nth}.db"
        strace = ["strace", "-y", "-e", "trace=ftruncate", "-e", f"inject=ftruncate:signal=KILL:when={nth}"]
        command = [*strace, sys.executable, __file__, database, "mvcc" if fault else "wal"]
        writer = subprocess.run(command, capture_output=True, text=True, check=False)
        assert writer.returncode in (0, -signal.SIGKILL), writer.stderr
        if "committed" in writer.stdout and writer.returncode != 0:
            print("killed before", writer.stderr.splitlines()[-2])
            try:
                results.append(turso.connect(database).execute("SELECT * FROM numbers").fetchall())
            except turso.Error as error:
                results.append(error)
            print("  after the restart:", results[-1])
    assert results, "no writer was killed during its checkpoint"
    return all(rows == [(1,)] for rows in results)


confirm.run(trial)
