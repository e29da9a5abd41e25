"""The main loop of a client that is also a check."""

import json
import sys
import time
from collections.abc import Callable
from typing import Any

Request = dict[str, Any]


def main(handle: Callable[[Request], object]) -> None:
    """Answers the requests on standard input. With the argument `audit`, repeats that request for up to a minute."""

    def error_of(request: Request) -> str | None:
        try:
            handle(request)
        except Exception as error:  # noqa: BLE001
            return repr(error)
        return None

    if "audit" in sys.argv:
        end = time.monotonic() + 60
        while (error := error_of({"type": "audit"})) and time.monotonic() < end:
            time.sleep(3)
        sys.exit(error)
    for line in sys.stdin:
        request = json.loads(line)
        error = error_of(request)
        answer = {"type": "error", "code": 0, "text": error} if error else {"type": request["type"] + "_ok"}
        print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)
