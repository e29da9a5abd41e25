"""Turns the requests of the checker `bank` into HTTP calls."""
import json
import sys
from http.client import HTTPConnection, HTTPException

for line in sys.stdin:
    request = json.loads(line)
    try:
        api = HTTPConnection("api", 8000, timeout=2)
        api.request("POST", "/", line)
        answer = {"type": request["type"] + "_ok", "value": json.load(api.getresponse())}
    except (OSError, ValueError, HTTPException) as error:
        answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": request["msg_id"]}))
