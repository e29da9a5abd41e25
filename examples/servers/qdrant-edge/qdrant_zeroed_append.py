#!/usr/bin/env python3
"""Shows without the simulator that Qdrant Edge cannot load a shard after a power failure in a flush.

Needs strace, which kills a writer before it syncs an append. Zeros then replace the bytes of that append, as on a file
system that has saved the new length before the data. In the control, the append is lost with its length.
"""

import signal
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
import qdrant_edge as edge  # type: ignore[import-not-found]


def insert(shard: edge.EdgeShard, point: int) -> None:
    shard.update(edge.UpdateOperation.upsert_points([edge.Point(point, [1.0], {})]))
    shard.flush()
    shard.close()


if len(sys.argv) > 1:
    insert(edge.EdgeShard.load(sys.argv[1]), 2)
    sys.exit()


def trial(directory: Path, fault: bool) -> bool:
    config = edge.EdgeConfig(vectors=edge.EdgeVectorParams(size=1, distance=edge.Distance.Dot))
    insert(edge.EdgeShard.create(str(directory), config), 1)
    [mappings] = directory.glob("segments/*/mutable_id_tracker.mappings")
    synced = mappings.read_bytes()
    strace = ["strace", "-f", "-qq", "-P", str(mappings), "-e", "trace=write,fsync", "-e", "inject=fsync:signal=KILL"]
    writer = subprocess.run([*strace, sys.executable, __file__, directory], check=False)
    length = mappings.stat().st_size
    assert writer.returncode == -signal.SIGKILL and length > len(synced), "the writer was not killed after an append"
    mappings.write_bytes(synced.ljust(length, b"\0") if fault else synced)
    try:
        shard = edge.EdgeShard.load(str(directory))
    except Exception as error:  # noqa: BLE001 - the library has no type for its errors
        print("cannot load:", error)
        return False
    points = [point.id for point in shard.retrieve([1, 2], with_payload=False, with_vector=False)]
    shard.close()
    print("points:", points)
    return 1 in points


confirm.run(trial)
