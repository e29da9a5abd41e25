"""Shows without the simulator that Qdrant Edge cannot load a shard after a power failure in a flush. Exits with 1 if so.

Needs strace, which kills a writer before it syncs an append. Zeros then replace the bytes of that append, as on a file
system that has saved the new length before the data.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

import qdrant_edge as edge  # type: ignore[import-not-found]


def insert(shard: edge.EdgeShard, point: int) -> None:
    shard.update(edge.UpdateOperation.upsert_points([edge.Point(point, [1.0], {})]))
    shard.flush()
    shard.close()


if len(sys.argv) > 1:
    insert(edge.EdgeShard.load(sys.argv[1]), 2)
    sys.exit()

with tempfile.TemporaryDirectory() as folder:
    config = edge.EdgeConfig(vectors=edge.EdgeVectorParams(size=1, distance=edge.Distance.Dot))
    insert(edge.EdgeShard.create(folder, config), 1)
    [mappings] = Path(folder).glob("segments/*/mutable_id_tracker.mappings")
    synced = mappings.read_bytes()
    strace = ["strace", "-f", "-qq", "-P", str(mappings), "-e", "trace=write,fsync", "-e", "inject=fsync:signal=KILL"]
    assert subprocess.run([*strace, sys.executable, __file__, folder], check=False).returncode != 0
    mappings.write_bytes(synced.ljust(mappings.stat().st_size, b"\0"))
    # An error ends the script with the status 1.
    shard = edge.EdgeShard.load(folder)
    print("points:", [point.id for point in shard.retrieve([1, 2], with_payload=False, with_vector=False)])
    shard.close()
