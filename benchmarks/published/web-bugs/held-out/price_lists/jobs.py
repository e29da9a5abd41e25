"""The two stages of an import."""

import csv
import os

from redis import Redis  # type: ignore[import-not-found]

store = Redis.from_url(os.environ["REDIS_URL"], socket_timeout=10)


def parse(name: str, text: str) -> None:
    prices = {row["article"]: int(row["cents"]) for row in csv.DictReader(text.splitlines())}
    store.hset(f"draft:{name}", mapping=prices)


def publish(name: str) -> None:
    store.copy(f"draft:{name}", f"prices:{name}", replace=True)
