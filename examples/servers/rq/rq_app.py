"""The job of the workers. As a script, it is the client that enqueues it."""
# mypy: disable-error-code="import-not-found"

import random
import time

from redis import Redis
from rq import Queue, Retry, get_current_job


def finish(number: int) -> None:
    time.sleep(0.1)
    if random.random() < 0.25:
        raise RuntimeError("try again")
    get_current_job().connection.sadd("done", number)


if __name__ == "__main__":
    import stormglass

    queue = Queue(connection=Redis.from_url("redis://redis?socket_timeout=2"))
    retry = Retry(max=100, interval=1)

    def job(number: int) -> None:
        queue.enqueue("rq_app.finish", number, retry=retry)

    def chain(number: int) -> None:
        first = queue.enqueue("time.sleep", 0.1, retry=retry)
        queue.enqueue("rq_app.finish", number, retry=retry, depends_on=first)

    stormglass.serve(job, chain)
