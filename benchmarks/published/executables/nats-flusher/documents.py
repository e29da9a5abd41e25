"""`echo` confirms documents. `web` sends it one of 700 KB for each HTTP request."""

import asyncio
import sys

import nats  # type: ignore[import-not-found]


async def main() -> None:
    async def report(error: Exception) -> None:
        print("nats:", repr(error))

    bus = await nats.connect("nats://bus:4222", max_reconnect_attempts=-1, error_cb=report)

    async def echo(message: nats.aio.msg.Msg) -> None:
        await message.respond(b"stored")

    async def web(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await reader.readuntil(b"\r\n\r\n")
            async with asyncio.timeout(1):
                await bus.request("echo", b"x" * 700_000, timeout=1)
            status = b"200 OK"
        except Exception as error:  # noqa: BLE001
            print("no echo:", repr(error))
            status = b"503 Unavailable"
        writer.write(b"HTTP/1.1 " + status + b"\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    if sys.argv[1] == "echo":
        await bus.subscribe("echo", cb=echo)
        print("subscribed")
    else:
        await asyncio.start_server(web, "0.0.0.0", 8000)
    await asyncio.Future()


asyncio.run(main())
