"""Uses and administers three primaries of Redis Cluster: redis_shards.py HOSTS create|serve|migrate|audit"""

import json
import random
import socket
import sys
import time
from pathlib import Path

from redis_connection import Connection, Refused
from request_loop import Request, main

HOSTS = sys.argv[1].split(",")
RANGES = ["0 5460", "5461 10922", "10923 16383"]
# The hash tags of the keys, and their slots. Each server begins with one of these slots.
TAGS = ["{b}", "{c}", "{a}"]
SLOTS = [3300, 7365, 15495]


def key(number: int) -> str:
    return f"{TAGS[number % len(TAGS)]}{number}"


def owner(server: Connection, slot: int) -> str:
    """The address of the owner of a slot, as far as this server knows."""
    return next((node[0] for first, last, node in server.call("CLUSTER SLOTS") if first <= slot <= last), "")


def create() -> None:
    servers = [Connection(host) for host in HOSTS]
    for index, server in enumerate(servers):
        server.call(f"CLUSTER SET-CONFIG-EPOCH {index + 1}")
        server.call(f"CLUSTER ADDSLOTSRANGE {RANGES[index]}")
        for host in HOSTS[:index]:
            server.call(f"CLUSTER MEET {socket.gethostbyname(host)} 6379")
    while not all("cluster_state:ok" in server.call("CLUSTER INFO") for server in servers):
        time.sleep(0.2)


def insert(request: Request) -> None:
    server = Connection(random.choice(HOSTS))
    for _ in range(5):
        try:
            server.call(f"SET {key(int(request['number']))} 1")
            return
        except Refused as error:
            kind, *_, address = str(error).split()
            if kind not in ("MOVED", "ASK"):
                raise
            server = Connection(address.split(":")[0])
            if kind == "ASK":
                server.call("ASKING")
    raise OSError("too many redirections")


def move(slot: int, source_address: str, target_address: str) -> None:
    """Takes the steps of the manual, or resumes them. The third server learns the result from the cluster bus."""
    source, target = Connection(source_address), Connection(target_address)
    source_id, target_id = source.call("CLUSTER MYID"), target.call("CLUSTER MYID")
    if owner(target, slot) != target_address:
        target.call(f"CLUSTER SETSLOT {slot} IMPORTING {source_id}")
        source.call(f"CLUSTER SETSLOT {slot} MIGRATING {target_id}")
        while keys := source.call(f"CLUSTER GETKEYSINSLOT {slot} 100"):
            source.call(f'MIGRATE {target_address} 6379 "" 0 1000 REPLACE KEYS {" ".join(keys)}')
    for server in target, source:
        server.call(f"CLUSTER SETSLOT {slot} NODE {target_id}")


def migrate() -> None:
    slot = random.choice(SLOTS)
    owners = {owner(Connection(host), slot) for host in HOSTS}
    if len(owners) > 1:
        sys.exit(f"the servers do not yet agree on slot {slot}")
    source = owners.pop()
    target = random.choice([address for address in map(socket.gethostbyname, HOSTS) if address != source])
    print(f"moving slot {slot} from {source} to {target}")
    while True:
        try:
            return move(slot, source, target)
        except OSError as error:
            print(error)
            time.sleep(0.5)


def audit() -> None:
    servers = [Connection(host) for host in HOSTS]
    for slot in SLOTS:
        owners = [owner(server, slot) for server in servers]
        if len(set(owners)) > 1:
            sys.exit(f"the servers disagree on the owner of slot {slot}: {owners}")
    history = map(json.loads, Path("/tmp/history.jsonl").read_text().splitlines())
    inserted = {key(int(it["request"]["number"])) for it in history if it["outcome"] == "ok"}
    if lost := inserted.difference(*(server.call("KEYS *") for server in servers)):
        sys.exit(f"these keys are lost: {sorted(lost)}")


if sys.argv[2] == "serve":
    main(insert)
else:
    {"create": create, "migrate": migrate, "audit": audit}[sys.argv[2]]()
