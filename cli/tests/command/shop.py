"""A shop on Redis. Its arguments are its own port, and the host and the port of Redis."""

import os
import socket
import sys
import threading
import time
import traceback
from pathlib import Path

FLAWS = Path("flaws").read_text().split()
BROKEN = threading.Event()
READY = time.monotonic() + 2 * ("starts-slowly" in FLAWS) + 999 * ("never-starts" in FLAWS)


def ask(link: socket.socket, *words: str) -> bytes:
    link.sendall((f"*{len(words)}\r\n" + "".join(f"${len(it)}\r\n{it}\r\n" for it in words)).encode())
    if not (reply := link.recv(999)):
        raise EOFError
    return reply


def order(link: socket.socket, name: str) -> int:
    if time.monotonic() < READY or "stuck" in FLAWS and BROKEN.is_set():
        return 503
    if ask(link, "HEXISTS", f"order:{name}", "note") == b":1\r\n":
        return 409
    if "order" not in FLAWS:
        ask(link, "MULTI")
    ask(link, "HSET", f"order:{name}", "note", f"<b>{name}</b>", "token", os.environ["API_TOKEN"])
    if "split" in FLAWS:
        ask(link, "EXEC")
        ask(link, "MULTI")
    ask(link, "HSET", f"item:{name}", "book", name)
    if "order" not in FLAWS and b":0" in ask(link, "EXEC") and "race" in FLAWS:
        raise RuntimeError(f"no new order for {os.environ['API_TOKEN']}")
    return 201


def count() -> None:
    """A job that is repeated after any error, although it may have taken effect."""
    try:
        with socket.create_connection((sys.argv[2], int(sys.argv[3])), timeout=9) as link:
            ask(link, "HINCRBY", "totals", "payments", "7")
    except OSError:
        time.sleep(2)
        count()


def visit(link: socket.socket) -> None:
    """Counts a visit slowly, and without a lock. So any two users lose a count."""
    visits = int((ask(link, "HGET", "statistics", "visits").split()[1:] or [0])[0])
    time.sleep(1)
    ask(link, "HSET", "statistics", "visits", str(visits + 1))


def ship() -> None:
    """A worker that takes each job before its work. So a crash loses the job, wholly or in part."""
    with socket.create_connection((sys.argv[2], int(sys.argv[3])), timeout=9) as link:
        while True:
            time.sleep(1)
            for name in ask(link, "LPOP", "jobs").decode().split()[1:]:
                ask(link, "HSET", f"invoice:{name}", "note", name)
                ask(link, "HSET", f"shipment:{name}", "note", name)


def pay(link: socket.socket, name: str) -> int:
    if ask(link, "HEXISTS", f"payment:{name}", "note") == b":1\r\n":
        return 409
    if "pay" not in FLAWS:
        ask(link, "MULTI")
    ask(link, "HSET", f"payment:{name}", "note", name)
    ask(link, "HSET", f"receipt:{name}", "note", name)
    if "ship" in FLAWS:
        ask(link, "RPUSH", "jobs", name)
    if "pay" not in FLAWS:
        ask(link, "EXEC")
    return 201


def serve(client: socket.socket) -> None:
    with client:
        try:
            _, action, name = client.recv(999).decode().split(" ")[1].split("/")
            with socket.create_connection((sys.argv[2], int(sys.argv[3])), timeout=9) as link:
                status = (order if action == "orders" else pay)(link, str(int(name.encode().hex(), 16)))
                if "visits" in FLAWS and action == "payments" and status == 201:
                    visit(link)
            if "job" in FLAWS and action == "payments" and status == 201:
                threading.Timer(0.1, count).start()
        except (OSError, IndexError):
            status = 503
        except EOFError:
            status = 502
        except RuntimeError:
            traceback.print_exc()
            BROKEN.set()
            status = 500
        try:
            client.sendall(b"HTTP/1.0 %d X\r\nContent-Length: 0\r\n\r\n" % status)
        except OSError:
            pass


if "ship" in FLAWS:
    threading.Thread(target=ship).start()
listener = socket.create_server((os.environ.get("BIND", ""), int(sys.argv[1])))
while True:
    threading.Thread(target=serve, args=listener.accept()[:1]).start()
