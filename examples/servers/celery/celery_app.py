"""The tasks of the workers. As a script, it is the client that sends them."""
# mypy: disable-error-code="import-not-found, untyped-decorator"

import random
import time

from celery import Celery
from redis import Redis

db = Redis("redis", socket_timeout=2)
app = Celery("celery_app", broker="redis://redis")
app.conf.task_acks_late = True
app.conf.task_reject_on_worker_lost = True
app.conf.broker_transport_options = {
    "socket_timeout": 2,
    # The tasks of a dead worker return to their queue after about 20 s.
    "visibility_timeout": 10,
    "unacked_restore_throttle": 1,
    "unacked_mutex_expire": 10,
}


@app.task
def prepare(number: int) -> int:
    return number


@app.task(autoretry_for=[Exception], max_retries=None, default_retry_delay=1)
def finish(number: int) -> None:
    time.sleep(0.1)
    if random.random() < 0.25:
        raise RuntimeError("try again")
    db.sadd("done", number)


if __name__ == "__main__":
    import stormglass

    stormglass.serve(job=finish.delay, chain=lambda number: (prepare.s(number) | finish.s()).delay())
