"""Answers each request after it has waited for a slow service."""

import asyncio

from aiohttp import web  # type: ignore[import-not-found]


async def report(request: object) -> web.Response:
    await asyncio.sleep(1.5)
    return web.json_response({"ready": True})


app = web.Application()
app.router.add_post("/reports", report)
web.run_app(app, port=8000)
