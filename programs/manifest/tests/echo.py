"""Answers with the body of each request. That for `/refused` is an error."""
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(500 if self.path.startswith("/refused") else 200)
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


HTTPServer(("", 80), Handler).serve_forever()
