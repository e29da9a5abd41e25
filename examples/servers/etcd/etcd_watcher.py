"""Writes and watches keys of etcd, and holds a lease. Each revision is one event of the stream."""

import json
import random
import sys
import time
from collections.abc import Iterator
from typing import Any

import stormglass
from etcd_gateway import ALL_KEYS, answers, encode, post

FIRST_REVISION = 2
TTL = 3
# Leases and their keys have numbers from here on, above all published values.
LEASES = 10**9

# The lease of this client, if it has one, with the time at which its last renewal began.
held: dict[int, float] = {}


def member() -> str:
    return random.choice(sys.argv[1].split(","))


def always(message: str, condition: bool) -> None:
    report = {"id": message, "assert_type": "always", "hit": True, "must_hit": True, "condition": condition}
    with open("/dev/sdk.jsonl", "a") as file:
        print(json.dumps({"antithesis_assert": report}), file=file)


def publish(value: int) -> None:
    post(member(), "kv/put", key=encode(value % 4), value=encode(value))


def watch(from_: int) -> Iterator[Any]:
    for answer in answers(member(), "watch", create_request={**ALL_KEYS, "start_revision": from_ + FIRST_REVISION}):
        if "compact_revision" in answer:
            raise stormglass.Failed("compacted", 20, first=int(answer["compact_revision"]) - FIRST_REVISION)
        # A deletion has no value.
        changes = [event["kv"] for event in answer.get("events", [])]
        yield [[int(kv["mod_revision"]) - FIRST_REVISION, int(kv.get("value", kv["key"]))] for kv in changes]


def exists(key: int) -> bool:
    return "kvs" in post(member(), "kv/range", key=encode(key))


def lease(number: int) -> None:
    """Takes a lease with a key. If the client has one, it checks the key, and renews or revokes the lease."""
    began = time.monotonic()
    if not held:
        key = LEASES + number
        post(member(), "lease/grant", ID=key, TTL=TTL)
        post(member(), "kv/put", key=encode(key), lease=key)
        held[key] = began
        return
    key, renewed = held.popitem()
    alive = exists(key)
    # The margin allows for the drift of clocks.
    always("a key lives as long as its lease", alive or time.monotonic() > renewed + 0.9 * TTL)
    if alive and number % 4 == 0:
        post(member(), "lease/revoke", ID=key)
        always("a revoked lease has no key", not exists(key))
    elif alive and "TTL" in post(member(), "lease/keepalive", ID=key):
        held[key] = began


stormglass.serve(publish, watch, lease)
