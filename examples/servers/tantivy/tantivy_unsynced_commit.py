"""Shows without the simulator that a commit of Tantivy returns before it is durable. Exits with 1 if it does. Needs strace."""

import os
import subprocess
import sys
import tempfile

tantivy = __import__("tantivy")  # mypy would take this folder for the package

if len(sys.argv) > 1:
    builder = tantivy.SchemaBuilder()
    builder.add_text_field("text")
    writer = tantivy.Index(builder.build(), sys.argv[1]).writer()
    writer.add_document(tantivy.Document(text="one"))
    writer.commit()
    os.write(1, b"committed\n")
    os._exit(0)

with tempfile.TemporaryDirectory() as folder:
    strace = ["strace", "-f", "-qq", "-y", "-e", "trace=/sync|rename,write"]
    trace = subprocess.run([*strace, sys.executable, __file__, folder], capture_output=True, text=True, check=True)
calls = trace.stderr.splitlines()
renamed = max(number for number, call in enumerate(calls) if "rename" in call and "/meta.json" in call)
returned = next(number for number, call in enumerate(calls) if "committed" in call)
print(*calls[renamed - 3 : returned + 1], sep="\n")
synced = any("sync" in call for call in calls[renamed:returned])
print(f"a sync lies between the rename and the return of commit: {synced}")
sys.exit(not synced)
