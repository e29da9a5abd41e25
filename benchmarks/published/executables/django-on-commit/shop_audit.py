"""Each order in the database gets confirmed."""
import json
import sys
import time
from http.client import HTTPConnection, HTTPException

for _ in range(30):
    try:
        web = HTTPConnection("web", 8000, timeout=2)
        web.request("GET", "/unconfirmed")
        missing = json.load(web.getresponse())["ids"]
    except (OSError, ValueError, HTTPException) as error:
        missing = repr(error)
    if not missing:
        sys.exit()
    time.sleep(5)
sys.exit(f"orders were never confirmed: {missing}")
