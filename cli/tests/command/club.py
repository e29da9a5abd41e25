"""A club whose sign-up needs a nonce, a link by mail, a code by SMS, the id of an action, and a signed webhook."""

import hmac
import json
import secrets
import smtplib
import sqlite3
import time
from email.message import EmailMessage
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import urlopen

ACTION = "70" + "ab" * 20
db = sqlite3.connect("/tmp/club.db", isolation_level=None)
db.execute("create table if not exists members (email)")
issued: set[str] = set()


def issue(value: str) -> str:
    issued.add(value)
    return value


def sign_up(email: str, password: str, nonce: str) -> bool:
    if nonce not in issued or password != 'a "$ecret" of Annie':
        return False
    db.execute("insert into members values (?)", [email])
    mail = EmailMessage()
    mail["To"], mail["From"] = email, "club@example.org"
    mail.set_content(f"Grüezi! http://web/verify?token={issue(secrets.token_hex(50))}", cte="quoted-printable")
    with smtplib.SMTP("mail.example.com", local_hostname="web") as server:
        server.send_message(mail)
    text = f"Your code:\n{issue(str(100_000 + secrets.randbelow(900_000)))}"
    urlopen("http://sms.example.com/send", json.dumps({"to": [email], "text": text}).encode())
    return True


class Handler(BaseHTTPRequestHandler):
    def accepts(self, body: bytes) -> bool:
        match self.path.split("?token="):
            case ["/signup"]:
                return body != b"" and sign_up(**json.loads(body))
            case ["/verify", token]:
                return token in issued
            case ["/code"]:
                return json.loads(body or "{}").get("code") in issued
            case ["/upload"]:
                return b'"a.txt"\r\n\r\n{\'"\n}\r\n--' in body
            case ["/action"]:
                return self.headers["Next-Action"] == ACTION
            case ["/hook"]:
                sent, signature = self.headers["Stripe-Signature"][2:].split(",v1=")
                right = hmac.digest(b"whsec_test", sent.encode() + b"." + body, "sha256").hex()
                return signature == right and abs(int(sent) - time.time()) < 300
        return True

    def do_GET(self) -> None:
        is_accepted = self.accepts(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        pages = {
            "/": f"<script src='/app.js'></script><script>nonce = '1{secrets.token_hex(4)}f'</script>",
            "/app.js": f'createServerReference("{ACTION}", call, "join")',
        }
        issue(pages["/"].split("'")[3])
        self.send_response(200 if is_accepted else 403)
        self.end_headers()
        self.wfile.write(pages.get(self.path, "ok" if is_accepted else "refused").encode())

    do_POST = do_GET


HTTPServer(("", 80), Handler).serve_forever()
