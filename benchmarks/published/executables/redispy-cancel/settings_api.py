"""A settings service: FastAPI in front of Redis, with a deadline for each request."""
import asyncio
import os
from collections.abc import Awaitable
from typing import Any

import redis.asyncio as redis  # type: ignore[import-not-found]
from fastapi import FastAPI, HTTPException  # type: ignore[import-not-found]

app = FastAPI()
db = redis.from_url(os.environ["REDIS_URL"])


async def in_time(call: Awaitable[Any]) -> Any:
    try:
        return await asyncio.wait_for(call, 0.5)
    except TimeoutError:
        raise HTTPException(504)


@app.put("/values/{key}/{value}")  # type: ignore[untyped-decorator]
async def put(key: int, value: int) -> None:
    await in_time(db.set(key, value))


@app.get("/values/{key}")  # type: ignore[untyped-decorator]
async def get(key: int) -> int | None:
    value = await in_time(db.get(key))
    return None if value is None else int(value)
