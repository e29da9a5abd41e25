"""Sells tickets from PostgreSQL, over its own small driver. The argument names a flaw."""

import _thread
import socket
import struct
import sys

FLAW = sys.argv[1]
pool, sold, forgotten = [], [], []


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


def connect(host="db"):
    link = socket.create_connection((host, 5432), timeout=2)
    login = struct.pack("!I", 3 << 16) + b"user\0postgres\0\0"
    link.sendall(struct.pack("!I", len(login) + 4) + login)
    until_ready(link)
    return link


def ask(link, text):
    link.sendall(b"Q" + struct.pack("!I", len(text) + 5) + text.encode() + b"\0")
    if error := until_ready(link):
        raise Refused(error)


def ignores_errors():
    if FLAW != "file":
        return FLAW == "ignores"
    with open("flaw.txt") as file:
        return file.read() == "ignores"


def sell():
    link = pool.pop() if pool else connect()
    try:
        ask(link, "BEGIN")
        try:
            ask(link, "SELECT * FROM prices")
        except (OSError, struct.error):
            if not ignores_errors():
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
        if FLAW == "forgets":
            forgotten.append(link)
            raise
        if FLAW != "aborted":
            ask(link, "ROLLBACK")
        pool.append(link)
        raise
    pool.append(link)


def forward(request):
    """Passes a request on to the host in the second argument."""
    for _ in range(2 if FLAW == "repeats" else 1):
        try:
            with socket.create_connection((sys.argv[2], 80), timeout=60) as link:
                link.sendall(request)
                return int(link.recv(999).split()[1])
        except (OSError, IndexError):
            pass
    return 503


def run_statements():
    """Sends each further argument as a query."""
    with connect() as link:
        for statement in sys.argv[2:]:
            ask(link, statement)


def holds(link, condition):
    try:
        ask(link, f"SELECT 1 / ({condition})::int")
    except Refused:
        return False
    return True


def reserve(halls):
    """Takes a seat, after it has locked some halls."""
    with connect() as link:
        ask(link, "BEGIN")
        for hall in [] if FLAW == "oversells" else halls if FLAW == "unsorted" else sorted(halls):
            try:
                ask(link, f"UPDATE halls SET seats = seats WHERE id = {hall}")
            except Refused:
                return 500
        if not holds(link, "(SELECT count(*) FROM tickets) < (SELECT min(seats) FROM halls)"):
            return 409
        ask(link, "INSERT INTO tickets VALUES (1)")
        ask(link, "COMMIT")
    sold.append(1)
    return 204


def show():
    hosts = ["replica"] if FLAW == "lags" else ["replica", "db"]
    return 204 if any(holds(connect(it), f"SELECT count(*) >= {len(sold)} FROM tickets") for it in hosts) else 404


def serve(client):
    try:
        request = client.recv(999)
        status = 204
        if request and FLAW in ("forwards", "repeats"):
            status = forward(request)
        elif request.startswith(b"POST") and FLAW == "runs":
            run_statements()
        elif request.startswith(b"PUT"):
            status = reserve(request.split(b"[")[1].decode().strip("]").split(",") if b"[" in request else [])
        elif request.startswith(b"GET /mine"):
            status = show()
        elif request.startswith(b"POST"):
            sell()
        elif request:
            open("terms.txt").close()
    except (Refused, OSError, struct.error):
        status = 503
    try:
        client.sendall(b"HTTP/1.0 %d X\r\n\r\n" % status)
    except OSError:
        pass
    client.close()


listener = socket.create_server(("", 80))
while client := listener.accept()[0]:
    if "threads" in sys.argv:
        _thread.start_new_thread(serve, (client,))
    else:
        serve(client)
