"""A shop that charges for each request, and tries again after an error. Its argument may name a field with an id."""
import contextlib
import json
import os
import socket
import ssl
import sys
import time
from urllib.request import Request, urlopen

variant, context = sys.argv[1], ssl.create_default_context()


def call(path, body=None, headers=None):
    return urlopen(Request("https://pay.test" + path, body, headers or {}), timeout=1, context=context).read()


def charge():
    fresh = os.urandom(8).hex()
    headers = {"key": {"Idempotency-Key": fresh}, "event": {"Webhook-Id": fresh}}.get(variant)
    body = json.dumps({variant: fresh} if variant.endswith("_id") else {"amount": 5}).encode()
    for _ in range(3):
        try:
            return b"200 OK", call("/v1/charges", body, headers)
        except OSError:
            pass
    return b"500 Error", b""


# It is not ready before the outside world has answered.
while True:
    with contextlib.suppress(OSError):
        assert call("/v1/account") == b'{"live":false}'
        break
    time.sleep(0.1)
listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as connection:
        try:
            if connection.recv(4096):
                status, body = charge()
                connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
        except OSError:
            pass
