"""Writes keys and grants permissions. The audit compares linearizable reads of all members."""

import contextlib
import json
import random
import signal
import socket
import sys
from typing import Any

from request_loop import Request, main

MEMBERS = ["etcd-0", "etcd-1", "etcd-2"]


def post(member: str, path: str, token: str = "", **fields: Any) -> Any:
    body = json.dumps(fields)
    head = f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(body)}"
    if token:
        head += f"\r\nAuthorization: {token}"
    with socket.create_connection((member, 2379), timeout=1) as connection:
        connection.sendall(f"{head}\r\n\r\n{body}".encode())
        head, _, body = connection.makefile().read().partition("\n\n")
    if not head.startswith("HTTP/1.0 200"):
        raise OSError(f"etcd has answered {body!r}")
    return json.loads(body)


def as_root(member: str, path: str, **fields: Any) -> Any:
    token = post(member, "auth/authenticate", name="root", password="test")["token"]
    return post(member, path, token, **fields)


def handle(request: Request) -> None:
    # Twenty digits are valid Base64, which the gateway wants.
    key = f"{int(request.get('key', 0)):020}"
    match request["type"]:
        case "put":
            as_root(random.choice(MEMBERS), "kv/put", key=key)
        case "grant":
            as_root(random.choice(MEMBERS), "auth/role/grant", name="root", perm={"key": key})
        case _:
            counts = [as_root(member, "kv/range", key="AA==", range_end="AA==").get("count") for member in MEMBERS]
            if len(set(counts)) > 1:
                raise LookupError(f"the members have different keys: {counts}")


if "setup" in sys.argv:
    # These fail if an earlier start has made them.
    with contextlib.suppress(OSError):
        post("etcd-0", "auth/user/add", name="root", password="test")
    with contextlib.suppress(OSError):
        post("etcd-0", "auth/role/add", name="root")
    with contextlib.suppress(OSError):
        post("etcd-0", "auth/user/grant", user="root", role="root")
        post("etcd-0", "auth/enable")
    handle({"type": "put"})
    print("the setup is done")
    signal.pause()
main(handle)
