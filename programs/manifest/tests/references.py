"""A service of teams on SQLite. The argument names a flaw, or an unusual design. `ask()` is the place of a fault."""

import contextlib
import json
import os
import queue
import random
import select
import socket
import sqlite3
import sys
import threading
import time

MODE = sys.argv[1]
sqlite3.connect("/tmp/app.db").executescript("""
    create table if not exists members(id integer primary key, team, role);
    create table if not exists invoices(id integer primary key, cents, code, millis);
    create table if not exists releases(id integer primary key, is_live, edited);
    insert or ignore into releases values (1, 0, 0);
    create table if not exists mails(id integer primary key, state);
    create table if not exists accounts(id integer primary key, token);
    create table if not exists totals as select 0 as invoices;
""")
turn, pool, jobs = threading.Lock(), threading.Semaphore(10), queue.Queue()
baskets = {}


def sql(text, *values):
    with contextlib.closing(sqlite3.connect("/tmp/app.db", isolation_level=None)) as db:
        return db.execute(text, values).fetchall()


def ask(host="pay.test"):
    with socket.create_connection((host, 80), timeout=2) as provider:
        provider.sendall(b"GET /ping/0 HTTP/1.0\r\nHost: pay.test\r\n\r\n")
        if b" 200 " not in provider.recv(99):
            raise OSError


def locked():
    return contextlib.nullcontext() if MODE == "unlocked" else turn


def ping(*_):
    return 200, {}


def team(*_):
    name = os.urandom(8).hex()
    keys = sql("insert into members (team, role) values (?, 'admin'), (?, 'admin') returning id", name, name)
    return 201, {"team": name, "id": keys[1][0]}


def members(name, _):
    return 200, [{"id": key} for (key,) in sql("select id from members where team = ?", name)]


def demote(key, _):
    with locked():
        others = sql("select 1 from members a, members b where a.id = ? and b.team = a.team and b.id <> a.id and b.role = 'admin'", key)
        if not others:
            return 409, {}
        time.sleep(0.1)
        sql("update members set role = 'member' where id = ?", key)
    return 200, {}


def invoice(*_):
    """The code and the duration of an invoice are noise. Its flaw is a price of 0 after an error."""
    began, cents = time.time(), 1999
    try:
        ask()
    except OSError:
        if MODE != "ignores":
            raise
        cents = 0
    sql("insert into invoices values (null, ?, ?, ?)", cents, random.randrange(2, 9999), 2 + int((time.time() - began) * 1000))
    return 201, {}


def counted(*_):
    """Counts its invoice if it can. A job may correct that count."""
    sql("insert into invoices (cents) values (5)")
    with contextlib.suppress(OSError):
        ask()
        sql("update totals set invoices = invoices + 1")
    return 201, {}


def release(*_):
    with locked():
        sql("update releases set is_live = 0, edited = ?", time.time())
        time.sleep(0.1)
        sql("insert into releases values (null, 1, 0)")
    return 201, {}


def report(*_):
    with pool:
        time.sleep(0.05)
        if MODE == "nests":
            pool.acquire()
            pool.release()
    return 200, {}


def careful(_, client):
    """Stops its work once its client has left. Its flaw is to keep its lock then."""
    turn.acquire()
    with contextlib.suppress(OSError):
        ask("peer")
    if not select.select([client], [], [], 0)[0]:
        sql("insert into invoices (cents) values (5)")
    elif MODE == "keeps":
        return 499, {}
    turn.release()
    return 201, {}


def pick(item, _):
    """Adds an item to the basket of a team, which is in memory."""
    name, _, kind = item.partition("-")
    with locked():
        basket = [*baskets.get(name, []), kind]
        time.sleep(0.1)
        baskets[name] = basket
    return 201, {}


def order(name, _):
    for _ in baskets.pop(name, []):
        sql("insert into invoices (cents) values (5)")
    return 201, {}


def account(*_):
    return 201, {"id": sql("insert into accounts values (null, ?) returning id", "a" + os.urandom(16).hex())[0][0]}


def login(key, _):
    """Saves the whole account again, and so may undo its revocation."""
    with locked():
        tokens = sql("select token from accounts where id = ? and token like 'a%'", key)
        if not tokens:
            return 401, {}
        time.sleep(0.1)
        sql("update accounts set token = ? where id = ?", tokens[0][0], key)
    return 200, {"token": tokens[0][0]}


def profile(token, _):
    return (200 if sql("select 1 from accounts where token = ?", token) else 401), {}


def revoke(key, _):
    with locked():
        sql("update accounts set token = ? where id = ?", "b" + os.urandom(16).hex(), key)
    return 200, {}


def mail(*_):
    jobs.put(sql("insert into mails values (null, 'queued') returning id")[0][0])
    return 202, {}


def work():
    """Its flaw is to end after a job that has met an error."""
    while key := jobs.get():
        has_failed = False
        try:
            ask()
        except OSError:
            has_failed = True
        sql("update mails set state = 'sent' where id = ?", key)
        if has_failed and MODE == "ends":
            return


def repair():
    while True:
        time.sleep(600)
        sql("update totals set invoices = (select count(*) from invoices)")


def serve(client):
    with client, contextlib.suppress(OSError, ValueError, IndexError):
        _, action, key = client.recv(9999).decode().split(" ")[1].split("/")
        status, answer = globals()[action](key, client)
        text = json.dumps(answer)
        client.sendall(f"HTTP/1.0 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


threading.Thread(target=repair if MODE == "repairs" else work).start()
listener = socket.create_server(("", 80))
while True:
    threading.Thread(target=serve, args=listener.accept()[:1]).start()
