"""A shop that charges the same for each request, and tries again after an error. Its argument chooses a variant."""
import os, socket, ssl, sys
from urllib.request import Request, urlopen

variant, context = sys.argv[1], ssl.create_default_context()


def call(path, body=None, headers={}):
    return urlopen(Request("https://pay.test" + path, body, headers), timeout=1, context=context).read()


def charge():
    headers = {"Idempotency-Key": os.urandom(8).hex()} if variant == "key" else {}
    body = b'{"event_id":"%s"}' % os.urandom(8).hex().encode() if variant == "event" else b"amount=5"
    for _ in range(1 if variant == "gives-up" else 3):
        try:
            return b"200 OK", call("/v1/charges", body, headers)
        except OSError:
            pass
    return b"500 Error", b""


# It is not ready before the outside world has answered.
assert call("/v1/account") == b'{"live":false}'
listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as connection:
        try:
            if connection.recv(4096):
                status, body = charge()
                connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
        except OSError:
            pass
