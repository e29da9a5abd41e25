"""Uses keys, watches, leases and roles of etcd: etcd_workload.py MEMBERS INDEX

Each client begins at its own member, and moves to the next member after an error.
"""

import contextlib
import json
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

from etcd_member import ALL_KEYS, answers

MEMBERS = sys.argv[1].split(",")
TTL = 4
# The margin allows for the drift of clocks.
SAFE_TTL = 0.9 * TTL
# The keys of leases have numbers from here on, above those of the checker.
LEASE_KEYS = 10**9


def encoded(**numbers: int) -> dict[str, str]:
    # Twenty digits are valid Base64, which the gateway wants.
    return {name: f"{number:020}" for name, number in numbers.items()}


def fail(promise: str, problem: str) -> None:
    report = {"id": promise, "assert_type": "always", "hit": True, "must_hit": True, "condition": False, "details": {"problem": problem}}
    with open("/dev/sdk.jsonl", "a") as file:
        print(json.dumps({"antithesis_assert": report}), file=file)


def check_watch(stream: Iterator[Any], start: int) -> None:
    """Checks the first 20 revisions of a watch. Each revision of this workload changes one key."""
    with contextlib.suppress(OSError):
        revisions = (int(event["kv"]["mod_revision"]) for answer in stream for event in answer.get("events", []))
        for expected, revision in zip(range(start, start + 20), revisions, strict=False):
            if revision != expected:
                problem = "is before the start" if revision < start else f"comes in place of {expected}"
                fail("a watch delivers each revision from its start", f"revision {revision} {problem}, in a watch from {start}")
                return


class Client:
    def __init__(self, index: int) -> None:
        self.index = index
        self.revision = 1
        """The highest revision that an answer has shown."""
        self.lease: str | None = None

    def post(self, path: str, **fields: Any) -> Any:
        index = self.index
        try:
            answer = next(answers(MEMBERS[index], path, 1, **fields))
        except OSError:
            self.index = (index + 1) % len(MEMBERS)
            raise
        self.revision = max(self.revision, int(answer.get("header", {}).get("revision", 0)))
        return answer

    def subscribe(self, number: int) -> None:
        """Starts a watch at one of the members, from up to ten revisions before or after the latest known one."""
        start = max(2, self.revision + number % 20 - 9)
        stream = answers(MEMBERS[number % len(MEMBERS)], "watch", 10, create_request={**ALL_KEYS, "start_revision": start})
        next(stream)
        threading.Thread(target=check_watch, args=(stream, start), daemon=True).start()

    def use_lease(self, number: int) -> None:
        """Takes a lease with a key. If the client has a lease, one request in four revokes it."""
        if not (lease := self.lease):
            deadline = time.monotonic() + SAFE_TTL
            lease = self.post("lease/grant", TTL=TTL)["ID"]
            self.post("kv/put", lease=lease, **encoded(key=LEASE_KEYS + number))
            self.lease = lease
            threading.Thread(target=self.keep_alive, args=(lease, deadline), daemon=True).start()
        elif number % 4 == 0:
            self.lease = None
            self.post("lease/revoke", ID=lease)

    def keep_alive(self, lease: str, deadline: float) -> None:
        """Renews a lease until the client revokes it, or until a renewal is too late."""
        while self.lease == lease:
            began = time.monotonic()
            try:
                alive = "TTL" in self.post("lease/keepalive", ID=lease)
            except OSError:
                alive = None
            if self.lease != lease:
                return
            if (left := deadline - time.monotonic()) <= 0:
                self.lease = None
            elif alive:
                deadline = began + SAFE_TTL
            elif alive is False:
                fail("a renewed lease lasts", f"lease {lease} is gone {left:.1f} s early")
            time.sleep(TTL / 4 if alive else 0.1)

    def toggle_role(self, name: str) -> None:
        if name in self.post("auth/role/list").get("roles", []):
            self.post("auth/role/delete", role=name)
        else:
            self.post("auth/role/add", name=name)

    def handle(self, request: dict[str, Any]) -> dict[str, Any]:
        match request:
            case {"type": "read", "key": key}:
                found = self.post("kv/range", **encoded(key=key)).get("kvs")
                return {"type": "read_ok", "value": int(found[0]["value"]) if found else None}
            case {"type": "write", "key": key, "value": value}:
                self.post("kv/put", **encoded(key=key, value=value))
            case {"type": "delete", "key": key}:
                self.post("kv/deleterange", **encoded(key=key))
            case {"type": "cas", "key": key, "from": old, "to": new}:
                compare = {"target": "VALUE", **encoded(key=key, value=old)}
                put = {"request_put": encoded(key=key, value=new)}
                if not self.post("kv/txn", compare=[compare], success=[put]).get("succeeded"):
                    return {"type": "error", "code": 22}
            case {"type": "subscribe", "number": number}:
                self.subscribe(int(number))
            case {"type": "lease", "number": number}:
                self.use_lease(int(number))
            case {"type": "role", "number": number}:
                self.toggle_role(f"role-{sys.argv[2]}-{int(number) % 2}")
        return {"type": request["type"] + "_ok"}


client = Client(int(sys.argv[2]))
for line in sys.stdin:
    request = json.loads(line)
    try:
        response = client.handle(request)
    except OSError as error:
        response = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**response, "in_reply_to": request["msg_id"]}), flush=True)
