"""Enqueues a job for each request. The audit looks for jobs that wait in no queue."""

import asyncio

from line_service import Request, serve
from redis import Redis  # type: ignore[import-not-found]
from rq import Queue  # type: ignore[import-not-found]

db = Redis("redis", socket_timeout=1)
queue = Queue(connection=db)


async def handle(request: Request) -> None:
    if request["type"] == "enqueue":
        queue.enqueue("time.sleep", 0.01, result_ttl=0)
        return
    listed = {b"rq:job:" + job for name in (queue.key, f"{queue.key}:intermediate") for job in db.lrange(name, 0, -1)}
    if lost := [job for job in db.keys("rq:job:*") if job not in listed and db.hget(job, "status") == b"queued"]:
        raise LookupError(f"jobs are in no queue: {lost}")


asyncio.run(serve(handle))
