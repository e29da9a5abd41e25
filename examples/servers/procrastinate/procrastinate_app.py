"""The tasks of the workers. As a script, it is the client that defers them."""
# mypy: disable-error-code="import-not-found, untyped-decorator"

import asyncio
import random

from procrastinate import App, PsycopgConnector, RetryStrategy

TIMEOUTS = "connect_timeout=2 keepalives_idle=2 keepalives_interval=1 tcp_user_timeout=5000"
app = App(connector=PsycopgConnector(conninfo=TIMEOUTS, min_size=1, max_size=4))


@app.task(name="finish", retry=RetryStrategy(wait=1))
async def finish(number: int) -> None:
    await asyncio.sleep(0.1)
    if random.random() < 0.25:
        raise RuntimeError("try again")
    await app.connector.execute_query_async("insert into done values (%(number)s)", number=number)


# This is the recipe of the manual, but every 10 s.
@app.periodic(cron="* * * * * */10")
@app.task(queueing_lock="retry_stalled_jobs")
async def retry_stalled_jobs(timestamp: int) -> None:
    for job in await app.job_manager.get_stalled_jobs():
        await app.job_manager.retry_job(job)


if __name__ == "__main__":
    import stormglass

    with app.open():
        stormglass.serve(job=finish.defer, locked_job=finish.configure(lock="account").defer)
