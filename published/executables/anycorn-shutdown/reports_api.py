"""An ASGI application that answers each request after it has waited for a slow service."""

import asyncio
from collections.abc import Awaitable, Callable

Message = dict[str, object]


async def app(scope: Message, receive: object, send: Callable[[Message], Awaitable[None]]) -> None:
    if scope["type"] == "http":
        await asyncio.sleep(1.5)
        await send({"type": "http.response.start", "status": 201, "headers": [(b"content-length", b"0")]})
        await send({"type": "http.response.body"})
