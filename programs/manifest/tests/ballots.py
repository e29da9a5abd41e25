"""Counts one vote of each voter. With the argument `early`, it reads the count before its transaction."""

import contextlib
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
"""


def work(sql, action, name):
    early = sql("select votes from polls").fetchall()
    sql("begin immediate")
    if action == "join":
        sql("insert or ignore into voters(name) values (?)", [name])
    elif action.startswith("pick-"):
        sql("delete from picks where voter = ?", [name])
        for pick in action.split("-")[1:]:
            sql("insert into picks values (?, ?)", [name, pick])
    elif sql("update voters set has_voted = 1 where name = ? and not has_voted", [name]).rowcount:
        [[votes]] = early if sys.argv[1] == "early" else sql("select votes from polls").fetchall()
        sql("update polls set votes = ?", [votes + 1])


def serve(client):
    database = POOL.pop()
    with client, contextlib.suppress(OSError, IndexError):
        with database:
            work(database.execute, *client.recv(999).decode().split()[1].split("/")[1:])
        client.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
    POOL.append(database)


for connection in POOL:
    connection.executescript(SCHEMA)
listener = socket.create_server(("", 80))
while True:
    threading.Thread(target=serve, args=listener.accept()[:1]).start()
