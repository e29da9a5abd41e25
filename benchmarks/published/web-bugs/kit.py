"""A threaded JSON server, with clients for PostgreSQL, Redis and outside APIs."""

import hashlib
import json
import os
import re
import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from email.message import Message
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2  # type: ignore[import-untyped]

FIXED = os.environ.get("FIXED") == "1"
TIMEOUT = 3
FAILURES = (OSError, psycopg2.DatabaseError, psycopg2.InterfaceError)

Row = dict[str, Any]
Answer = tuple[int, object]
Handler = Callable[..., Answer]

_routes: dict[str, Handler] = {}
_idle: list[Any] = []
_slots = threading.Semaphore(10)


class Refusal(Exception):
    """Ends a request. The arguments are the HTTP status and a message."""


@dataclass
class Request:
    json: Row
    headers: Message

    @property
    def token(self) -> str:
        return self.headers.get("Authorization", "").removeprefix("Bearer ")


@dataclass
class Sql:
    """Runs statements. Without a connection, each statement gets its own transaction."""

    connection: Any = None

    def __call__(self, statement: str, *values: object) -> list[Row]:
        if self.connection is None:
            with transaction() as sql:
                return sql(statement, *values)
        with self.connection.cursor() as cursor:
            cursor.execute(statement, values)
            names = [column.name for column in cursor.description or []]
            return [dict(zip(names, row, strict=True)) for row in cursor] if names else []

    def one(self, statement: str, *values: object, missing: int = 404) -> Row:
        """Returns the first row, or refuses the request with the status `missing`."""
        if rows := self(statement, *values):
            return rows[0]
        raise Refusal(missing, "no matching record")

    def create(self, table: str, **row: object) -> Row:
        """Inserts a row idempotently. Refuses with 409 if a different row has its unique key."""
        names, values = ", ".join(row), tuple(row.values())
        if rows := self(f"insert into {table} ({names}) values %s on conflict do nothing returning *", values):
            return rows[0]
        return self.one(f"select * from {table} where ({names}) = %s", values, missing=409)

    def commit(self) -> None:
        self.connection.commit()


db = Sql()


def _connection() -> Any:
    with suppress(IndexError):
        return _idle.pop()
    return psycopg2.connect(
        os.environ["DATABASE_URL"],
        options="-c statement_timeout=8s -c idle_in_transaction_session_timeout=8s",
        connect_timeout=TIMEOUT,
        tcp_user_timeout=TIMEOUT * 1000,
        keepalives_idle=TIMEOUT,
        keepalives_interval=1,
    )


@contextmanager
def transaction() -> Iterator[Sql]:
    """Commits at the end of the block, unless the block raises an exception."""
    if not _slots.acquire(timeout=30):
        raise ConnectionError("no database connection")
    try:
        connection = _connection()
        try:
            yield Sql(connection)
            connection.commit()
        except BaseException:
            if connection.closed:
                _idle.clear()  # The other connections are probably broken too.
            connection.close()
            raise
        _idle.append(connection)
    finally:
        _slots.release()


def redis(*command: object) -> list[str]:
    """Runs a Redis command, and returns the values of its reply. A nil reply has no values."""
    parts = [str(part).encode() for part in command]
    address = (os.environ["REDIS_HOST"], 6379)
    with socket.create_connection(address, TIMEOUT) as server, server.makefile("rb") as reply:
        server.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))

        def line() -> str:
            data = reply.readline()
            if not data.endswith(b"\r\n"):
                raise ConnectionError("Redis closed the connection")
            return data[:-2].decode()

        def values() -> list[str]:
            head = line()
            if head[0] == "-":
                raise ConnectionError(f"Redis answered {head}")
            if head[0] == "*":
                return [value for _ in range(int(head[1:])) for value in values()]
            if head[0] == "$":  # The services store no line breaks.
                return [] if head == "$-1" else [line()]
            return [head[1:]]

        return values()


def call(method: str, url: str, body: Row | None = None, key: str | None = None) -> Row:
    """Calls an outside API at HOST/PATH, with `key` as the idempotency key. Fails with OSError."""
    host, path = url.split("/", 1)
    headers = {"Content-Type": "application/json"} | ({"Idempotency-Key": key} if key else {})
    try:
        with closing(HTTPConnection(host, timeout=TIMEOUT)) as server:
            server.request(method, f"/{path}", None if body is None else json.dumps(body), headers)
            response = server.getresponse()
            if response.status >= 300:
                raise ConnectionError(f"{host} answered {response.status}")
            return dict(json.load(response))
    except (HTTPException, ValueError) as error:
        raise ConnectionError(f"{host} sent an incomplete answer") from error


def digest(password: str, salt: str) -> str:
    """Hashes a password, with few rounds so that simulations stay fast."""
    return hashlib.pbkdf2_hmac("sha256", password.encode(), salt.encode(), 10).hex()


def route(pattern: str) -> Callable[[Handler], Handler]:
    """Registers a handler. Each `*` matches a path segment, which becomes an argument."""
    return lambda handler: _routes.setdefault(pattern.replace("*", "([^/]+)"), handler)


def repeat(job: Callable[[], None], pause: float = 1) -> None:
    """Runs a job again and again in a new thread, also after failures."""

    def loop() -> None:
        while True:
            try:
                job()
            except FAILURES as error:
                print(f"{job.__name__}: {error!r}", flush=True)
                time.sleep(0.5)
            time.sleep(pause)

    threading.Thread(target=loop).start()


class _Exchange(BaseHTTPRequestHandler):
    timeout = 30
    wbufsize = 65536

    def dispatch(self) -> Answer:
        length = int(self.headers.get("Content-Length", 0))
        request = Request(json.loads(self.rfile.read(length)) if length else {}, self.headers)
        for pattern, handler in _routes.items():
            if match := re.fullmatch(pattern, f"{self.command} {self.path}"):
                return handler(request, *match.groups())
        raise Refusal(404, "unknown path")

    def respond(self) -> None:
        try:
            status, body = self.dispatch()
        except Refusal as refusal:
            status, body = refusal.args[0], {"error": refusal.args[1]}
        except (KeyError, ValueError, psycopg2.DataError):
            status, body = 400, {"error": "a field is missing or invalid"}
        except psycopg2.IntegrityError:
            status, body = 409, {"error": "the request conflicts with stored data"}
        except FAILURES as error:
            print(f"{self.requestline}: {error!r}", flush=True)
            status, body = 503, {"error": "try again later"}
        content = json.dumps(body, default=str).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_DELETE = do_GET = do_POST = do_PUT = respond


class _Server(ThreadingHTTPServer):
    request_queue_size = 128

    def finish_request(self, request: Any, client_address: Any) -> None:
        with suppress(OSError):  # The client has disconnected.
            super().finish_request(request, client_address)


def serve() -> None:
    _Server((os.environ.get("LISTEN", "127.0.0.1"), 8000), _Exchange).serve_forever()
