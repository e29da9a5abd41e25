"""The actors of the workers. As a script, it is the client that sends their messages."""
# mypy: disable-error-code="import-not-found, untyped-decorator"

import random
import time

import dramatiq
from dramatiq.brokers.redis import RedisBroker

# The messages of a dead worker return to their queue after about 10 s.
broker = RedisBroker(url="redis://redis?socket_timeout=2", heartbeat_timeout=10_000, maintenance_chance=500_000)
dramatiq.set_broker(broker)


@dramatiq.actor(min_backoff=500, max_backoff=2000)
def prepare(number: int) -> int:
    return number


@dramatiq.actor(min_backoff=500, max_backoff=2000)
def finish(number: int) -> None:
    time.sleep(0.1)
    if random.random() < 0.25:
        raise dramatiq.Retry
    broker.client.sadd("done", number)


if __name__ == "__main__":
    import stormglass

    stormglass.serve(job=finish.send, pipeline=lambda number: (prepare.message(number) | finish.message()).run())
