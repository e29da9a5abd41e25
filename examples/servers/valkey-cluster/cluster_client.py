"""Runs transactions on lists in one slot of Valkey Cluster."""

import random
import sys
from typing import Any

import stormglass
from cluster_protocol import SLOT, TAG, Connection

idle: list[Connection] = []


def txn(txn: list[Any]) -> list[Any]:
    server = idle.pop() if idle else Connection(random.choice(sys.argv[1].split(","))).primary(SLOT)
    commands = [f"LRANGE {TAG}{key} 0 -1" if kind == "r" else f"RPUSH {TAG}{key} {value}" for kind, key, value in txn]
    # With the counter, even a reader waits for the replica, so a former primary cannot serve it.
    results = server.call("MULTI", *commands, f"INCR {TAG}counter", "EXEC")
    if server.call("WAITAOF 1 1 1000") != [1, 1]:
        raise OSError("the replica has not synced the transaction")
    idle.append(server)
    return [[kind, key, map(int, found) if kind == "r" else value] for (kind, key, value), found in zip(txn, results)]


stormglass.serve(txn)
