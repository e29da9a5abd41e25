"""Places an order for each request."""
import json
import sys
from http.client import HTTPConnection, HTTPException

for line in sys.stdin:
    try:
        web = HTTPConnection("web", 8000, timeout=2)
        web.request("POST", "/order")
        answer = {"type": "order_ok", **json.load(web.getresponse())}
    except (OSError, ValueError, HTTPException) as error:
        answer = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps({**answer, "in_reply_to": json.loads(line)["msg_id"]}))
