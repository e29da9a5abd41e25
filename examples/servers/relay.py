"""Connects the simulator to a store that is a library. Clients meet no errors of the disk, so the store has its own node.

    relay.py serve SCRIPT [ARGUMENTS]   runs the script, and passes each request to its function `handle`
    relay.py ask HOST                   sends the requests of the simulator to that host
"""

import json
import os
import socket
import sys

PORT = 7000


def serve() -> None:
    """Answers each request on a thread of its own. An exception in `handle` ends the process."""
    # Clients start faster without these modules.
    import runpy
    import threading

    def answer(connection: socket.socket) -> None:
        with connection:
            try:
                request = json.loads(connection.makefile().readline())
            except (OSError, ValueError):
                return
            response = handle(request)
            try:
                connection.sendall(json.dumps(response).encode() + b"\n")
            except OSError:
                return

    def stop(failure: threading.ExceptHookArgs) -> None:
        print(repr(failure.exc_value), file=sys.stderr)
        os._exit(1)

    threading.excepthook = stop
    handle = runpy.run_path(sys.argv[0])["handle"]
    listener = socket.create_server(("", PORT))
    while True:
        threading.Thread(target=answer, args=(listener.accept()[0],)).start()


def ask(host: str, line: str) -> dict[str, object]:
    code = 11  # no effect
    try:
        with socket.create_connection((host, PORT), timeout=2) as connection:
            code = 0  # unknown outcome
            connection.sendall(line.encode())
            return dict(json.loads(connection.makefile().readline()))
    except (OSError, ValueError) as error:
        return {"type": "error", "code": code, "text": str(error)}


if sys.argv[1] == "serve":
    del sys.argv[:2]
    serve()
else:
    for line in sys.stdin:
        print(json.dumps({**ask(sys.argv[2], line), "in_reply_to": json.loads(line)["msg_id"]}), flush=True)
