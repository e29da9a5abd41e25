"""A board of notes that answers each request with status 200, also if it refuses it."""

import json
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect("/tmp/board.db", isolation_level=None)
db.execute("create table if not exists notes (seq integer primary key, word unique, text, likes)")


def answer(path, fields):
    if path == "/add":
        rows = db.execute("insert or ignore into notes values (null, :word, :text, 0) returning seq, text", fields)
    elif path == "/like":
        rows = db.execute("update notes set likes = likes + 1 where seq = :note returning seq, text", fields)
    else:
        return {"errors": ["wrong proof"]}
    return next(({"seq": seq, "text": text} for seq, text in rows.fetchall()), {"errors": ["taken"]})


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.dumps(answer(self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"])))))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


HTTPServer(("", 80), Handler).serve_forever()
