"""Sends each request to the node `api`, which answers with "ok" or an error."""

import json
import socket

from request_loop import Request, main


def send(request: Request) -> None:
    with socket.create_connection(("api", 8000), timeout=2.5) as connection:
        connection.sendall(json.dumps(request).encode() + b"\n")
        if (answer := connection.makefile().read()) != "ok":
            raise OSError(answer)


main(send)
