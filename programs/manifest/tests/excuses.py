"""Correct designs on SQLite, one for each route. `ask()` is the place of a fault. A fault at `is_flawed()` plants a flaw beside the design."""

import contextlib
import json
import os
import select
import smtplib
import socket
import sqlite3
import sys
import threading
import time

DESIGN = sys.argv[1]
LOCK, DB = threading.Lock(), sqlite3.connect("/tmp/app.db", check_same_thread=False)
DB.executescript("""
    pragma journal_mode = wal;
    create table if not exists orders(id integer primary key, state, receipt, file, cents);
    create table if not exists stock as select 1000 as amount, '{}' as buyers;
    create table if not exists limits as select 0 as hits;
    create table if not exists notes(text);
    create table if not exists items(name);
    create table if not exists log(entry);
    create table if not exists errors(subject);
""")


def sql(text, *values):
    with LOCK, DB:
        return DB.execute(text, values).fetchall()


def ask(line="GET /", key=""):
    with socket.create_connection(("pay.test", 80), timeout=2) as provider:
        provider.sendall(f"{line} HTTP/1.0\r\nHost: pay.test\r\nIdempotency-Key: {key}\r\n\r\n".encode())
        if b" 200 " not in provider.recv(99):
            raise OSError


def is_flawed():
    with contextlib.suppress(OSError):
        return ask("GET /flaw")
    return True


def order(*_):
    return sql("insert into orders (state) values ('new') returning id")[0][0]


def note(_, given):
    """Its flaw is a lost text."""
    sql("insert into notes values (?)", "Untitled 1" if is_flawed() else given["text"])


def review(_, given):
    """An order with a text, which a failed job withdraws. Its flaw is a lost text."""
    sql("insert into orders (state, receipt) values ('new', ?)", "Untitled 1" if is_flawed() else given["text"])


def ship(key):
    try:
        ask()
    except OSError:
        sql("update orders set receipt = 'Withdrawn 1' where id = ? and receipt is not null", key)
        if DESIGN == "attempts":
            sql("insert into log values ('error')" + ", ('fine')" * bool(is_flawed()))
        elif DESIGN == "letters":
            sql("insert into errors values (?)", key)
        else:
            sql("update orders set state = 'cancelled' where id = ?", key)
        return
    ask("POST /parcels", key)
    sql("insert into log values ('fine')")
    sql("update orders set state = 'shipped' where id = ?", key)


def transfer(*_):
    key = sql("insert into orders (state) values ('pending') returning id")[0][0]
    sql("update stock set amount = amount - 10")
    ask()
    sql("insert into items values ('item')")
    sql("update orders set state = 'done' where id = ?", key)


def upload(*_):
    name = f"/tmp/1{os.urandom(8).hex()}"
    sql("insert into orders (state, file) values ('pending', ?)", name)
    ask()
    if not is_flawed():
        open(name, "w").close()
    sql("update orders set state = 'done' where file = ?", name)


def item(*_):
    """Its flaw is a lost row."""
    ask()
    if not is_flawed():
        sql("insert into items values ('item')")


def login(*_):
    sql("insert into log values (?)", token := os.urandom(16).hex())
    item()
    return token


def enter(_, given):
    """A login that ignores the errors of its session, and of the reset of its attempts. Its flaw is a lost row."""
    sql("insert into errors values ('address'), ('account')")
    if "password" not in given:
        raise BlockingIOError
    token = os.urandom(16).hex()
    with contextlib.suppress(OSError):
        ask()
        sql("insert into log values (?)", token)
    with contextlib.suppress(OSError):
        ask()
        sql("delete from errors where rowid = (select max(rowid) from errors)")
    if not is_flawed():
        sql("insert into items values ('item')")
    return token


def leave(*_):
    """A logout that ignores its error."""
    with contextlib.suppress(OSError):
        ask()
        sql("delete from log where entry = ?", head.split(" s=")[1][:32])


def announce(*_):
    with smtplib.SMTP("smtp.test", local_hostname="web") as server:
        server.sendmail("shop@web", "all@web", "Subject: News\r\n\r\n")
    item()


def comment(name, _):
    """Makes the thread of a comment on demand. Its flaw is a second thread."""
    if not sql("select 1 from log where entry = ?", name) or is_flawed():
        sql("insert into log values (?)", name)
    ask()
    sql("insert into items values ('item')")


def charge(key, _):
    """The order waits for its receipt. Its flaw is a further order."""
    ask("POST /charges", key)
    if is_flawed():
        order()
    ask()
    sql("update orders set receipt = 7 where id = ?", key)


def intend(key, _):
    """Notes its intent in the order before the charge."""
    sql("update orders set cents = 7 where id = ?", key)
    charge(key, _)


def pay(key, _):
    """Cancels its charge after an error. Its flaw is to forget that."""
    if sql("select 1 from orders where id = ? and state = 'new'", key):
        ask("POST /charges")
        try:
            ask()
        except OSError:
            if not is_flawed():
                ask("POST /voids")
            raise
        sql("update orders set state = 'paid' where id = ?", key)


def hurry(*_):
    """Repeats its charge if another user waits, although nothing has failed, and reports that."""
    ask("POST /charges")
    time.sleep(0.3)
    if select.select([listener], [], [], 0)[0]:
        ask("POST /charges")
        ask("POST /reports")
    order()


def claim(name, _):
    """Refuses a name whose work has failed. Its flaw is a lock that stays without such a record."""
    if sql("select 1 from log where entry = ?", name):
        raise BlockingIOError
    sql("insert into log values (?)", name)
    try:
        ask()
    except OSError:
        if not is_flawed():
            sql("insert into items values ('failed')")
        raise
    sql("insert into items values ('item')")
    sql("delete from log where entry = ?", name)


def invoice(*_):
    sql("insert into orders (cents) values (1999)")
    sql("update stock set buyers = replace(buyers, '}', ',1}')")


def strict(_, given):
    if "text" not in given:
        os._exit(3)
    note(_, given)


def show(*_):
    pass


def work():
    while True:
        time.sleep(1)
        for (key,) in sql("select id from orders where state = 'new' except select subject from errors"):
            ship(key)


if DESIGN in ("jobs", "attempts", "letters"):
    threading.Thread(target=work).start()
listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as client, contextlib.suppress(OSError, ValueError):
        head, body = client.recv(9999).decode().split("\r\n\r\n")
        _, route, key = (path := head.split(" ")[1]).split("/")
        if DESIGN == "limiter":
            sql("update limits set hits = hits + 1")
        if DESIGN == "logs":
            with contextlib.suppress(OSError):
                ask("GET /log")
                sql("insert into log values (?)", path)
        try:
            status, result = 200, globals()[route](key, json.loads(body or "{}"))
        except OSError as error:
            if DESIGN == "errors":
                sql("insert into errors values (?)", path)
            status, result = 423 if isinstance(error, BlockingIOError) else 500, None
        text, cookie = json.dumps({"id": result}), f"Set-Cookie: s={result}; Path=/\r\n" * (route in ("login", "enter"))
        client.sendall(f"HTTP/1.0 {status} X\r\n{cookie}Content-Length: {len(text)}\r\n\r\n{text}".encode())
