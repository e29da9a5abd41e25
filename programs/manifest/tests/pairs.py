"""Saves an order and its line in two commits. As in PHP, each request opens and closes the database."""

import contextlib
import socket
import sqlite3
import sys


def execute(script):
    with contextlib.closing(sqlite3.connect("/tmp/app.db")) as database:
        database.executescript(script)


execute(f"pragma journal_mode = {sys.argv[1]}; create table if not exists orders(n); create table if not exists lines(n)")
listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as client:
        if client.recv(999):
            execute("insert into orders values (1); insert into lines values (1)")
            client.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
