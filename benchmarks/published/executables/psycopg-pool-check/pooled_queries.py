"""Runs a query with a deadline for each request. The audit takes both connections of the pool."""

import asyncio

from line_service import Request, serve
from psycopg_pool import AsyncConnectionPool as Pool  # type: ignore[import-not-found]
from sql import OPTIONS, connect

pool = Pool(f"host=db {OPTIONS}", min_size=2, check=Pool.check_connection, timeout=1, open=False)


async def handle(request: Request) -> None:
    if request["type"] == "audit":
        # A database that is down gives another error than an empty pool.
        connect("db").close()
        async with pool.connection(), pool.connection():
            return
    async with asyncio.timeout(0.5), pool.connection() as connection:
        await connection.execute("select 1")


async def main() -> None:
    await pool.open()
    await serve(handle)


asyncio.run(main())
