"""Each HTTP request publishes a message, and succeeds once this process has consumed it."""

import asyncio

import aio_pika  # type: ignore[import-not-found]


async def main() -> None:
    connection = await aio_pika.connect_robust("amqp://guest:guest@rabbitmq/?heartbeat=5", timeout=5)
    channel = await connection.channel()
    queue = await channel.declare_queue("pings", durable=True)
    consumed = asyncio.Event()

    async def consume(_message: object) -> None:
        consumed.set()

    async def web(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await reader.readuntil(b"\r\n\r\n")
            consumed.clear()
            async with asyncio.timeout(2):
                await channel.default_exchange.publish(aio_pika.Message(b"ping"), "pings")
                await consumed.wait()
            status = b"200 OK"
        except Exception as error:  # noqa: BLE001
            print("no ping:", repr(error))
            status = b"503 Unavailable"
        writer.write(b"HTTP/1.1 " + status + b"\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    await queue.consume(consume, no_ack=True)
    await (await asyncio.start_server(web, "0.0.0.0", 8000)).serve_forever()


asyncio.run(main())
