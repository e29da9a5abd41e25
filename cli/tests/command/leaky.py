"""Makes an order in two commits around a call, whose error repeats the request and a key of the server."""
import os
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import urlopen

db = sqlite3.connect("/tmp/shop.db", isolation_level=None)
db.executescript("create table if not exists orders (n); create table if not exists lines (n)")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        status, text = 200, ""
        try:
            if self.command == "POST":
                db.execute("insert into orders values (1)")
                urlopen("http://prices.test/", timeout=1)
                db.execute("insert into lines values (1)")
        except OSError:
            status, text = 500, f"{os.environ['SG_OWN']} {self.path} {self.headers['Authorization']} {body}"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    do_PUT = do_POST


HTTPServer(("", 80), Handler).serve_forever()
