"""A blog whose form makes a draft. Any post can be saved, and only the last saved one is shown."""

from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import unquote

state = {"drafts": 7, "saved": None}


class Blog(BaseHTTPRequestHandler):
    def send(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        if self.path == "/new":
            state["drafts"] += 1
            self.send(200, f"<input name=post_ID value={state['drafts']}>")
        else:
            self.send(200 if self.path == f"/?p={state['saved']}" else 404, "a post")

    def do_POST(self):
        state["saved"] = unquote(self.path).split("/")[-1]
        self.send(200, f'{{"link": "/?p={state["saved"]}"}}')


HTTPServer(("", 80), Blog).serve_forever()
