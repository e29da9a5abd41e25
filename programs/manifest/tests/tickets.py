"""Sells tickets from PostgreSQL, over its own small driver. The argument names a flaw."""

import socket
import struct
import sys

FLAW = sys.argv[1]
pool = []


class Refused(Exception):
    pass


def until_ready(link):
    error = None
    while True:
        kind, length = struct.unpack("!cI", link.recv(5, socket.MSG_WAITALL))
        content = link.recv(length - 4, socket.MSG_WAITALL)
        error = error or (content if kind == b"E" else None)
        if kind == b"Z":
            return error


def connect():
    link = socket.create_connection(("db", 5432), timeout=2)
    login = struct.pack("!I", 3 << 16) + b"user\0postgres\0\0"
    link.sendall(struct.pack("!I", len(login) + 4) + login)
    until_ready(link)
    return link


def ask(link, text):
    link.sendall(b"Q" + struct.pack("!I", len(text) + 5) + text.encode() + b"\0")
    if error := until_ready(link):
        raise Refused(error)


def sell():
    link = pool.pop() if pool else connect()
    try:
        ask(link, "BEGIN")
        try:
            ask(link, "SELECT * FROM prices")
        except (OSError, struct.error):
            if FLAW != "ignores":
                raise
            return
        ask(link, "INSERT INTO tickets VALUES (1)")
        if FLAW == "half":
            ask(link, "COMMIT")
            ask(link, "BEGIN")
        ask(link, "INSERT INTO payments VALUES (1)")
        ask(link, "COMMIT")
    except Refused as error:
        assert b"40P01" in error.args[0] or FLAW == "aborted", error
        if FLAW != "aborted":
            ask(link, "ROLLBACK")
        pool.append(link)
        raise
    pool.append(link)


listener = socket.create_server(("", 80))
while client := listener.accept()[0]:
    try:
        request = client.recv(999)
        if request.startswith(b"POST"):
            sell()
        elif request:
            open("terms.txt").close()
        status = 204
    except (Refused, OSError, struct.error):
        status = 503
    try:
        client.sendall(b"HTTP/1.0 %d X\r\n\r\n" % status)
    except OSError:
        pass
    client.close()
