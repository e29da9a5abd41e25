"""Usual designs of services on SQLite. The arguments name the design and its flaw. `ask` is the place of a fault."""

import contextlib
import json
import os
import socket
import sqlite3
import sys
import threading
import time

DESIGN, FLAW = sys.argv[1:]
SCHEMA = """
pragma journal_mode = wal;
create table if not exists orders(id integer primary key, state text, made real, replies default 0, closed);
create table if not exists stock as select 1000 as amount;
create table if not exists limits as select 0 as hits;
create table if not exists polls as select '{"yes": 0, "no": 0}' as votes;
create table if not exists a(value);
create table if not exists b(value);
create table if not exists c(value);
"""
LOCK, DB = threading.Lock(), sqlite3.connect("/tmp/app.db", check_same_thread=False)
RESERVE = "update stock set amount = amount - 1", "insert into orders(state, made) values ('new', strftime('%s'))"
RELEASE = "update stock set amount = amount + 1"


def commit(*statements):
    with LOCK, DB:
        return [DB.execute(it).fetchall() for it in statements][-1]


def ask(line="GET /", key=""):
    with socket.create_connection(("pay.test", 80), timeout=2) as provider:
        head = f"{line} HTTP/1.0\r\nHost: pay.test\r\nIdempotency-Key: {key}\r\n\r\n"
        provider.sendall(head.encode())
        if b" 200 " not in provider.recv(99):
            raise OSError


def add(table, value=1):
    return f"insert into {table} values ('{value}')"


def move(order, state):
    if FLAW == "codes":
        return f"update orders set state = '', replies = {len(state)} where id = {order}"
    return f"update orders set state = '{state}' where id = {order}"


def route(method, path, token):
    name, _, order = path[1:].partition("/")
    if DESIGN == "limiter" and (method == "POST" or FLAW == "none"):
        commit("update limits set hits = hits + 1")
    if DESIGN == "window":
        commit(f"update orders set replies = iif(made + 50 < {time.time()}, 0, replies + 1) where id = '{order}'")
    if name == "orders":
        return commit(*RESERVE, "select max(id) from orders")[0][0]
    if name == "confirm":
        return commit(move(order, "sold") + " and state <> 'expired' returning id")[0][0]
    if name in ("like", "refund"):
        if FLAW == "again" or not commit(f"select 1 from a where value = '{order}'"):
            mark = f"insert into a select '{order}' except select value from a"
            commit(mark, f"update stock set amount = amount + {1 if name == 'like' else 5}")
        ask()
    if name == "double":
        mark = f"insert into a select '{order}' except select value from a"
        commit(mark, f"update orders set replies = replies * 2 + 2 where id = {order}")
        ask()
    if name == "price":
        ask("POST /charges", order)
        commit(f"update orders set closed = 7 where id = {order}")
    if name == "pay" and commit(f"select 1 from orders where id = {order} and state = 'new'"):
        ask("POST /charges", order if FLAW == "none" else "")
        try:
            ask()
        except OSError:
            if FLAW == "voids":
                ask("POST /voids")
            raise
        commit(move(order, "paid"))
    if name == "pair":
        commit(add("a"))
        with contextlib.suppress(sqlite3.Error):
            commit(add("b"))
    if name == "upload":
        with open(f"/tmp/{order}.txt", "w") as file:
            commit(add("a", f"{order}.txt"))
            ask()
            file.write("text")
    if name == "hook":
        ask("POST /hooks/" + os.environ["TOKEN"], "same" if FLAW == "one-key" else token)
    if name == "mail":
        ask("POST /mail")
        if FLAW == "both" and not order:
            other = "web-1" if socket.gethostname() == "web-0" else "web-0"
            socket.create_connection((other, 80)).sendall(b"POST /mail/again HTTP/1.0\r\n\r\n")
    if name == "search":
        commit("create virtual table if not exists search using fts5(text)")
    writes = {
        "notes": ["select 1", add("a")],
        "vote": [add("a"), "update polls set votes = json_set(votes, '$.yes', json_extract(votes, '$.yes') + 1)"],
        "login": [add("a", token), add("b")],
        "abc": [add("a"), add("b"), add("c")],
        "reply": [RESERVE[1], f"update orders set replies = replies + 1 where id = {order}"],
        "close": [add("a"), f"update orders set closed = datetime() where id = {order}"],
        "search": [add("a"), add("search", token)],
    }.get(name, [])
    if FLAW == "atomic":
        ask()
        commit(*writes)
    elif method == "POST":
        for position, statement in enumerate(writes):
            with contextlib.suppress(*[OSError] * (FLAW == "silent")):
                if position > 0:
                    ask()
                commit(statement)
    return 1


def saga(order):
    commit(move(order, "charging"))
    time.sleep(0.5)
    try:
        ask("POST /charges", order)
    except OSError:
        if FLAW in ("error", "log"):
            noted = [f"update orders set closed = 'timeout' where id = {order}"]
            commit(*noted if FLAW == "error" else [move(order, "paid"), add("c")])
            return
        if FLAW != "no-void" and (FLAW != "one-void" or order % 2):
            ask("POST /voids", order)
        commit(move(order, "cancelled"), *[RELEASE] * {"no-release": 0, "two-releases": 2}.get(FLAW, 1))
    else:
        commit(move(order, "paid"), add("a"))


def relay(order):
    if FLAW == "lossy":
        commit(move(order, "sent"))
    ask("POST /charges", order)
    commit(move(order, "sent"))


def attempts(order):
    try:
        ask("POST /charges", order)
    except OSError:
        commit(add("a", "error" if FLAW == "none" else "fine"))
    else:
        commit(move(order, "paid"), add("a", "fine"))


def batch(order):
    commit(add("a"))
    commit(move(order, "done"))


def hold(order):
    if commit(f"select 1 from orders where id = {order} and made + 8 < 0 + strftime('%s')"):
        commit(move(order, "expired"), RELEASE)


def work(job, period):
    if FLAW != "stuck":
        commit("update orders set state = 'new' where state = 'charging'")
    while True:
        time.sleep(period)
        for (order,) in commit("select id from orders where state = 'new'"):
            with contextlib.suppress(OSError):
                job(order)


DB.executescript(SCHEMA)
JOBS = {"saga": (saga, 0.25), "relay": (relay, 60), "attempts": (attempts, 1), "hold": (hold, 1), "batch": (batch, 1)}
if DESIGN in JOBS:
    threading.Thread(target=work, args=JOBS[DESIGN]).start()
listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as client, contextlib.suppress(OSError, ValueError):
        request = client.recv(4096).decode()
        print(request)
        (method, path, *_), token = request.split(), os.urandom(16).hex()
        try:
            status, body = 200, json.dumps({"id": route(method, path.partition("?")[0], token)})
        except (OSError, IndexError):
            status, body = 500, "{}"
        cookie = f"Set-Cookie: s={token}\r\n" * (DESIGN == "session")
        client.sendall(f"HTTP/1.1 {status} X\r\n{cookie}Content-Length: {len(body)}\r\n\r\n{body}".encode())
