#!/usr/bin/env python3
"""Shows without the simulator that a commit of Tantivy returns before it is durable.

Needs strace. In the control, the writer syncs the directory itself.
"""

import os
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm

tantivy = __import__("tantivy")  # mypy would take this folder for the package

if len(sys.argv) > 1:
    builder = tantivy.SchemaBuilder()
    builder.add_text_field("text")
    writer = tantivy.Index(builder.build(), sys.argv[1]).writer()
    writer.add_document(tantivy.Document(text="one"))
    writer.commit()
    if sys.argv[2] == "control":
        os.fsync(os.open(sys.argv[1], os.O_RDONLY))
    os.write(1, b"committed\n")
    os._exit(0)


def trial(directory: Path, fault: bool) -> bool:
    strace = ["strace", "-f", "-qq", "-y", "-e", "trace=/sync|rename,write"]
    command = [*strace, sys.executable, __file__, str(directory), "plain" if fault else "control"]
    calls = subprocess.run(command, capture_output=True, text=True, check=True).stderr.splitlines()
    renamed = max(number for number, call in enumerate(calls) if "rename" in call and "/meta.json" in call)
    returned = next(number for number, call in enumerate(calls) if "committed" in call)
    print(*calls[renamed - 3 : returned + 1], sep="\n")
    synced = any("sync(" in call for call in calls[renamed:returned])
    print(f"a sync follows the rename: {synced}")
    return synced


confirm.run(trial)
