"""Turns the requests of the checker `store` into HTTP calls."""
import json
import sys
from http.client import HTTPConnection, HTTPException
from typing import Any


def call(method: str, path: str, tries: int = 1) -> Any:
    api = HTTPConnection("api", 8000, timeout=1)
    api.request(method, path)
    answer = api.getresponse()
    if answer.status != 200:
        if tries > 1:  # without this, one stale connection in the service's pool fails the run
            return call(method, path, tries - 1)
        raise OSError(f"HTTP {answer.status}")
    return json.load(answer)


for line in sys.stdin:
    request = json.loads(line)
    answer: dict[str, Any]
    try:
        if request["type"] == "write":
            call("PUT", f"/values/{request['key']}/{request['value']}")
            answer = {"type": "write_ok"}
        else:
            answer = {"type": "read_ok", "value": call("GET", f"/values/{request['key']}", 4)}
    except (OSError, ValueError, HTTPException) as error:
        answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": request["msg_id"]}))
