"""Calls the JSON gateway of one member of etcd. As a script: etcd_member.py MEMBER compact|defragment|dump"""

import json
import socket
import sys
from collections.abc import Iterator
from typing import Any

ALL_KEYS: dict[str, Any] = {"key": "AA==", "range_end": "AA=="}


def answers(member: str, path: str, timeout: float, **fields: Any) -> Iterator[Any]:
    """Yields the answers to a request, until the member fails or is silent for `timeout` seconds."""
    body = json.dumps(fields)
    with socket.create_connection((member, 2379), timeout) as connection:
        connection.sendall(f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        for line in (it for it in connection.makefile() if it.startswith("{")):
            try:
                answer = json.loads(line)
            except json.JSONDecodeError:
                break
            if "error" in answer or "code" in answer:
                raise OSError(f"etcd has answered {answer}")
            yield answer.get("result", answer)
    raise OSError("etcd has closed the connection")


def main(member: str, action: str) -> None:
    def post(path: str, **fields: Any) -> Any:
        return next(answers(member, path, 5, **fields))

    match action:
        case "compact":
            post("kv/compaction", revision=post("maintenance/status")["header"]["revision"])
        case "defragment":
            post("maintenance/defragment")
        case "dump":
            found = post("kv/range", **ALL_KEYS)
            print("revision", found["header"]["revision"])
            print("roles", post("auth/role/list").get("roles", []))
            print("leases", sorted(lease["ID"] for lease in post("lease/leases").get("leases", [])))
            print(*found.get("kvs", []), sep="\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
