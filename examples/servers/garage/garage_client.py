"""Changes objects of its own through random nodes, and asserts that each read shows the last acknowledged change."""

import hashlib
import hmac
import json
import random
import re
import sys
import time
from http.client import HTTPConnection, HTTPException

IS_STRICT = "strict" in sys.argv
# Garage keeps objects up to this size in their metadata, and others in blocks.
INLINE = 3072
# Each start of a client has new objects, since it has forgotten the old ones.
PREFIX = f"{random.getrandbits(64):x}"
NAMES = [f"{PREFIX}-{number}" for number in range(2)]
# Versions are numbers, and None is a deletion. A change without an answer may take effect at any later time.
acknowledged: dict[str, int | None] = dict.fromkeys(NAMES)
unanswered: dict[str, list[int | None]] = {name: [] for name in NAMES}


def s3(method: str, name: str, query: str = "", body: bytes = b"") -> bytes | None:
    """Sends a request with a signature of version 4. Returns None if the object does not exist."""
    host, path = random.choice(sys.argv[1].split(",")), f"/test/{name}"
    now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
    headers = {"host": host, "x-amz-content-sha256": digest, "x-amz-date": now}
    scope, signed = f"{now[:8]}/garage/s3/aws4_request", ";".join(headers)
    canonical = "\n".join([method, path, query, *map(":".join, headers.items()), "", signed, digest])
    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    key = b"AWS4" + b"0" * 64
    for part in [*scope.split("/"), text]:
        key = hmac.digest(key, part.encode(), "sha256")
    credential = f"Credential=GK{'0' * 24}/{scope}"
    headers["authorization"] = f"AWS4-HMAC-SHA256 {credential},SignedHeaders={signed},Signature={key.hex()}"
    connection = HTTPConnection(host, 3900, timeout=0.5)
    try:
        connection.request(method, f"{path}?{query}", body, headers)
        response = connection.getresponse()
        answer = response.read()
    finally:
        connection.close()
    if b"NoSuchKey" in answer:
        return None
    if response.status >= 300:
        raise OSError(answer.decode())
    return answer


def content(version: int | None) -> bytes | None:
    """Every second version is larger than `INLINE`."""
    return None if version is None else f"{PREFIX} {version};".encode() * (1 + version % 2 * 200)


def always(message: str, condition: bool, name: str, seen: object) -> None:
    details = {"name": name, "seen": repr(seen)[:40], "acknowledged": acknowledged[name], "unanswered": unanswered[name]}
    report = {"id": message, "assert_type": "always", "hit": True, "must_hit": True, "condition": condition, "details": details}
    with open("/dev/sdk.jsonl", "a") as file:
        print(json.dumps({"antithesis_assert": report}), file=file)


def handle(kind: str, number: int) -> None:
    name = random.choice(NAMES)
    possible = [content(version) for version in [acknowledged[name], *unanswered[name]]]
    if kind == "get":
        seen = s3("GET", name)
        always("a read shows the last write", seen in possible, name, seen)
    elif kind == "list":
        tags = re.findall("[0-9a-f]{32}", (s3("GET", "", f"list-type=2&prefix={name}") or b"").decode())
        expected = [[hashlib.md5(body).hexdigest()] if body else [] for body in possible]
        if None not in possible:
            always("a listing shows the last write", tags in expected, name, tags)
        elif IS_STRICT:
            always("a listing leaves out deleted objects", tags in expected, name, tags)
    else:
        version = number if kind == "put" else None
        body, earlier = content(version) or b"", unanswered[name]
        may_delete = len(body) > INLINE and not IS_STRICT
        unanswered[name] = [*earlier, version, *([None] if may_delete else [])]
        s3(kind.upper(), name, body=body)
        acknowledged[name], unanswered[name] = version, earlier


for line in sys.stdin:
    request = json.loads(line)
    try:
        handle(request["type"], request["msg_id"])
        answer = {"type": f"{request['type']}_ok", "in_reply_to": request["msg_id"]}
    except (OSError, HTTPException) as error:
        answer = {"type": "error", "code": 0, "text": str(error), "in_reply_to": request["msg_id"]}
    print(json.dumps(answer), flush=True)
