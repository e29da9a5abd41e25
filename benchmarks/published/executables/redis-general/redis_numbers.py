"""Keeps a set in Redis, and confirms an element once the manual calls it durable: redis_numbers.py HOST APPENDFSYNC"""

import json
import sys
import threading
import time
from typing import Any

from redis_connection import Connection, Refused

HOST, APPENDFSYNC = sys.argv[1:]
output = threading.Lock()


def wait_for_sync(server: Connection) -> None:
    try:
        server.call("WAITAOF 1 0 0")
        return
    except Refused as error:
        if "unknown command" not in str(error):
            raise
    # Before Redis 7.2, a client can only wait. Time counts only while the server answers and its disk keeps up.
    rounds = 0
    while rounds < 6:
        time.sleep(0.5)
        status = server.call("INFO persistence").split()
        if {"aof_pending_bio_fsync:0", "aof_buffer_length:0"} <= set(status):
            rounds += 1


def handle(request: dict[str, Any]) -> None:
    answer: dict[str, Any] = {"type": f"{request['type']}_ok"}
    try:
        server = Connection(HOST)
        if request["type"] == "read":
            answer["value"] = [int(element) for element in server.call("SMEMBERS numbers")]
        else:
            server.call(f"SADD numbers {request['element']}")
            if APPENDFSYNC == "everysec":
                wait_for_sync(server)
    except OSError as error:
        answer = {"type": "error", "code": 0, "text": str(error)}
    with output:
        print(json.dumps({**answer, "in_reply_to": request["msg_id"]}), flush=True)


for line in sys.stdin:
    threading.Thread(target=handle, args=[json.loads(line)]).start()
