"""Enqueues a task for each request. The audit adds one more, and expects that the queue empties."""

import asyncio
import socket

from celery import Celery  # type: ignore[import-not-found]
from line_service import Request, serve
from redis import Redis  # type: ignore[import-not-found]

app = Celery("celery_tasks", broker="redis://redis")
app.conf.broker_transport_options = {
    "socket_timeout": 2,
    "socket_keepalive": True,
    "socket_keepalive_options": {socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_USER_TIMEOUT: 5000},
}


@app.task  # type: ignore[untyped-decorator]
def work() -> None:
    pass


async def handle(request: Request) -> None:
    work.delay()
    if request["type"] == "audit":
        await asyncio.sleep(1)
        if waiting := Redis("redis", socket_timeout=1).llen("celery"):
            raise TimeoutError(f"{waiting} tasks are waiting")


if __name__ == "__main__":
    asyncio.run(serve(handle))
