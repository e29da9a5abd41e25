"""A service that answers one request of `line_client.py` on each connection."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from typing import Any

Request = dict[str, Any]


async def serve(handle: Callable[[Request], Awaitable[object]]) -> None:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await handle(json.loads(await reader.readline()))
            writer.write(b"ok")
        except Exception as error:  # noqa: BLE001
            writer.write(repr(error).encode())
        writer.close()

    await (await asyncio.start_server(answer, "0.0.0.0", 8000)).serve_forever()
