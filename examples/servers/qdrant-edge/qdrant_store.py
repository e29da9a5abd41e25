"""A key-value store in a shard of Qdrant Edge. With the argument `flush`, it flushes after each update."""

import sys
import threading
from typing import Any

import qdrant_edge as edge  # type: ignore[import-not-found]

FOLDER = "/data"


def handle(request: dict[str, Any]) -> dict[str, Any]:
    with lock:
        if request["type"] == "write":
            point = edge.Point(request["key"], [float(request["value"])], {"value": request["value"]})
            shard.update(edge.UpdateOperation.upsert_points([point]))
            if "flush" in sys.argv:
                shard.flush()
            return {"type": "write_ok"}
        points = shard.retrieve([request["key"]], with_payload=True, with_vector=False)
        # A point without its payload gives a value that no client has written.
        return {"type": "read_ok", "value": points[0].payload.get("value", -1) if points else None}


if "create" in sys.argv:
    config = edge.EdgeConfig(vectors=edge.EdgeVectorParams(size=1, distance=edge.Distance.Dot))
    edge.EdgeShard.create(FOLDER, config).close()
else:
    shard = edge.EdgeShard.load(FOLDER)
    lock = threading.Lock()
