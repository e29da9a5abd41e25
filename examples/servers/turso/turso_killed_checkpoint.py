"""Shows without the simulator that a kill during a checkpoint leaves a database with MVCC that Turso cannot open.

Exits with 1 if it does. Needs strace, which sends SIGKILL before the Nth `ftruncate` of a writer.
"""

import subprocess
import sys
import tempfile

turso = __import__("turso")  # mypy would take this folder for the package

if len(sys.argv) > 1:
    connection = turso.connect(sys.argv[1], isolation_level=None)
    connection.execute("PRAGMA journal_mode = mvcc").fetchall()
    connection.execute("CREATE TABLE numbers (number INTEGER)")
    connection.execute("INSERT INTO numbers VALUES (1)")
    print("committed", flush=True)
    connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
    sys.exit()

failed = False
for nth in range(1, 6):
    with tempfile.TemporaryDirectory() as folder:
        strace = ["strace", "-y", "-e", "trace=ftruncate", "-e", f"inject=ftruncate:signal=KILL:when={nth}"]
        command = [*strace, sys.executable, __file__, f"{folder}/test.db"]
        writer = subprocess.run(command, capture_output=True, text=True, check=False)
        if "committed" in writer.stdout and writer.returncode != 0:
            print("killed before", writer.stderr.splitlines()[-2])
            try:
                print("  rows:", turso.connect(f"{folder}/test.db").execute("SELECT * FROM numbers").fetchall())
            except turso.Error as error:
                print("  cannot open:", error)
                failed = True
sys.exit(failed)
