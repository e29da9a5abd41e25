"""Counts one vote of each voter. The argument names a flaw."""

import contextlib
import json
import socket
import sqlite3
import sys
import threading

POOL = [sqlite3.connect("/tmp/app.db", 10, isolation_level=None, check_same_thread=False) for _ in range(4)]
SCHEMA = """
pragma journal_mode = wal;
create table if not exists voters(name unique, has_voted default 0);
create table if not exists picks(voter, pick);
create table if not exists polls as select 0 as votes;
create table if not exists recent as select '[]' as names;
create table if not exists wall as select '' as text;
create table if not exists entries as select 9000 as balance, 0 as amount;
create table if not exists chairs(name unique, is_current);
create table if not exists notes(voter references voters, text unique);
"""


def work(sql, action, name):
    early = sql("select votes from polls").fetchall()
    names = sql("select names from recent").fetchall()
    wall = sql("select text from wall").fetchall()
    chairs = sql("select name from chairs where is_current").fetchall()
    [balance] = sql("select min(balance) from entries").fetchall()
    sql("begin immediate")
    if action == "spend":
        sql("insert into entries values (? - 35, 35)", balance)
    elif action == "chair":
        for former in chairs[:1] if sys.argv[1] == "early" else sql("select name from chairs").fetchall():
            sql("update chairs set is_current = 0 where name = ?", former)
        sql("insert into chairs values (?, 1) on conflict do update set is_current = 1", [name])
    elif action == "note":
        sql("insert or ignore into voters(name) values (?)", [name])
        sql("insert or ignore into notes values (0, ?)", [name])
    elif action == "claim":
        if sql("update voters set has_voted = 1 where name = ? and not has_voted", [name]).rowcount or sys.argv[1] == "none":
            sql("commit")
            sql("update notes set voter = (select rowid from voters where name = text) where text = ?", [name])
    elif action == "notes":
        return sql("select text from notes where voter and text = ?", [name]).fetchall()
    elif action == "sign":
        [[names]] = names if sys.argv[1] == "early" else sql("select names from recent").fetchall()
        sql("update recent set names = ?", [json.dumps([*json.loads(names), name][-8:])])
    elif action.startswith("post-"):
        [[text]] = wall if sys.argv[1] == "early" else sql("select text from wall").fetchall()
        sql("update wall set text = ?", [text + name + "." * int(action[5:])])
    elif action == "join":
        sql("insert or ignore into voters(name) values (?)", [name])
    elif action.startswith("pick-"):
        sql("delete from picks where voter = ?", [name])
        if sys.argv[1] == "apart":
            sql("commit")
            sql("begin immediate")
        for pick in action.split("-")[1:]:
            sql("insert into picks values (?, ?)", [name, pick])
    elif sql("update voters set has_voted = 1 where name = ? and not has_voted", [name]).rowcount:
        [[votes]] = early if sys.argv[1] == "early" else sql("select votes from polls").fetchall()
        sql("update polls set votes = ?", [votes + 1])


def serve(client):
    database = POOL.pop()
    with client, contextlib.suppress(OSError, IndexError):
        with database:
            rows = work(database.execute, *client.recv(999).decode().split()[1].split("/")[1:])
        client.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + (b"" if rows is None else json.dumps(rows).encode()))
    POOL.append(database)


for connection in POOL:
    connection.executescript(SCHEMA)
    connection.execute("pragma synchronous = " + ("normal" if sys.argv[1] == "unsynced" else "full"))
listener = socket.create_server(("", 80))
while True:
    threading.Thread(target=serve, args=listener.accept()[:1]).start()
