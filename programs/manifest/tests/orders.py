"""A shop on SQLite with a login, and with the flaw that its argument names. With `prices`, it is the shop's supplier."""

import itertools
import json
import os
import signal
import socket
import sqlite3
import sys
import threading
import time

FLAW = sys.argv[1]
BANNERS = {}
SEQUENCE = itertools.count(1)
SCHEMA = """
create table if not exists users(name text unique);
create table if not exists orders(id integer primary key, user text, state text, made real);
create table if not exists items(order_id integer, price integer);
create table if not exists stock(amount integer);
create table if not exists heartbeats(time real);
insert into stock select 1000 + abs(random() % 1000) where not exists (select * from stock);
"""


def connect():
    db = sqlite3.connect("/tmp/shop.db", timeout=30)
    if FLAW == "durable":
        db.execute("pragma synchronous = extra")
    return db


def price():
    with socket.create_connection(("prices", 80), timeout=2) as supplier:
        supplier.sendall(b"GET / HTTP/1.1\r\n\r\n")
        return json.loads(supplier.makefile().read().partition("\n\n")[2])


def order(db, user):
    cost = None if FLAW in ("half", "noted") else price()
    left = db.execute("select amount from stock").fetchone()[0]
    time.sleep(0.1)
    number = db.execute("insert into orders values (null, ?, 'new', ?)", (user, time.time())).lastrowid
    if cost is None:
        db.execute("update orders set state = 'unpriced' where id = ? and ?", (number, FLAW == "noted"))
        db.commit()
        cost = price()
        db.execute("update orders set state = 'new' where id = ?", (number,))
    db.execute("insert into items values (?, ?)", (number, cost))
    db.execute(f"update stock set amount = {left if FLAW == 'race' else 'amount'} - 1")
    return {"id": number, "price": cost}


def pay(number):
    time.sleep(0.5)
    with connect() as db:
        db.execute("update orders set state = 'paid' where id = ?", (number,))


def route(db, path, user, body):
    if path == "/users":
        db.execute("insert into users values (?)", (json.loads(body)["name"],))
        return 201, {}
    if path.startswith("/wishes/"):
        try:
            db.execute("insert into items values (0, ?)", (price(),))
        except (OSError, ValueError):
            BANNERS[path.split("/")[2]] = "red" if FLAW == "banner" else "green"
        return 303, {}
    if path.startswith("/lists/"):
        db.execute("insert or ignore into users values (?)", (path,))
        db.commit()
        try:
            db.execute("insert into items values (0, ?)", (price(),))
        except (OSError, ValueError):
            return 424, {}
        return 201, {}
    if path.startswith("/coupons/"):
        if not db.execute("select 1 from users where name = ?", (path,)).fetchall():
            cost = price()
            if db.execute("insert or ignore into users values (?)", (path,)).rowcount or FLAW == "twice":
                db.execute("insert into items values (0, ?)", (cost,))
        return 200, {}
    if path == "/posts":
        number = next(SEQUENCE)
        db.execute("insert into items values (?, ?)", (number, price()))
        db.execute("update forum set last_post = max(last_post, ?)", (number,))
        return 201, {}
    if path.startswith("/pages/"):
        return 200, f"<p class={BANNERS.get(path.split('/')[2], 'green')}>"
    if not user:
        return 401, {}
    if path == "/orders":
        return 201, order(db, user)
    if path == "/price":
        try:
            return 200, {"price": price()}
        except (OSError, ValueError):
            return 200 if FLAW == "empty" else 502, {}
    number = int(path.split("/")[2])
    if FLAW == "forgets":
        threading.Thread(target=pay, args=(number,)).start()
    else:
        pay(number)
    return 200, {}


def serve(client):
    with client, client.makefile() as stream:
        try:
            path = stream.readline().split()[1]
            head = dict(line.strip().split(": ", 1) for line in iter(stream.readline, "\n"))
            body = stream.read(int(head.get("Content-Length", 0)))
            try:
                if FLAW == "prices":
                    status, answer = 200, 7
                else:
                    db = connect()
                    with db:
                        status, answer = route(db, path, head.get("Cookie"), body)
            except sqlite3.IntegrityError:
                status, answer = 409, {}
            except (OSError, ValueError, sqlite3.Error):
                status, answer = 500, {}
            text = answer if isinstance(answer, str) else json.dumps(answer)
            lines = f"HTTP/1.1 {status} X\r\nSet-Cookie: user=u\r\nContent-Length: {len(text)}\r\n\r\n{text}"
            client.sendall(lines.encode())
        except (OSError, ValueError, IndexError):
            pass


def beat():
    while True:
        time.sleep(4)
        with connect() as db:
            db.execute("insert into heartbeats values (?)", (time.time(),))


if FLAW in ("integer", "references items"):
    SCHEMA += f"create table forum(last_post {FLAW}); insert into forum values (0);"
if FLAW != "prices":
    connect().executescript(SCHEMA)
    threading.Thread(target=beat).start()
listener = socket.create_server(("", 80))
if FLAW == "prices":
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],)).start()
