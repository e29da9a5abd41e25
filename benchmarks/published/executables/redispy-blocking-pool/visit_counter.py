"""Counts requests in Redis, through a blocking pool."""

import asyncio

from line_service import Request, serve
from redis import asyncio as redis  # type: ignore[import-not-found]

pool = redis.BlockingConnectionPool(host="redis", max_connections=4, timeout=2, socket_timeout=1)
db = redis.Redis(connection_pool=pool)


async def handle(request: Request) -> None:
    if request["type"] == "audit":
        # A server that is down gives another error than an empty pool.
        async with redis.Redis(host="redis", socket_timeout=1) as direct:
            await direct.ping()
    await db.incr("visits")


asyncio.run(serve(handle))
