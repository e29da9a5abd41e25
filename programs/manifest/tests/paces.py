"""A service and a worker on Redis. The service notes that it waits, unless the job is done. The arguments are a role and a flaw."""

import socket
import sys
import time

ROLE, FLAW = sys.argv[1:]
store = socket.create_connection(("db", 6379)).makefile("rw", newline="\r\n")


def ask(command):
    print(command, file=store, flush=True)
    reply = store.readline().strip()
    return [store.readline().strip() for _ in range(4)][-1] if reply == "*2" else reply[1:]


while ROLE == "worker":
    job = ask("BLPOP jobs 0")
    time.sleep(0.02)
    if ask(f"EXISTS order:{job}") == "1":
        ask(f"SET done:{job} 1")

listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as client:
        if not client.recv(4096):
            continue
        job = time.time_ns()
        writes = [f"SET order:{job} 1", f"RPUSH jobs {job}"]
        for write in reversed(writes) if FLAW == "early" else writes:
            ask(write)
        is_open = ask(f"EXISTS done:{job}") == "0"
        if time.time_ns() < job + 250e6 if FLAW == "deadline" else is_open:
            ask(f"SADD waiting:{job} mail")
        client.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")
