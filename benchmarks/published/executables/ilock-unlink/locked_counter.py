"""The workers of one host share a counter in a file, under an ILock."""

import os
from wsgiref.types import StartResponse, WSGIEnvironment

from ilock import ILock  # type: ignore[import-not-found]


def load() -> int:
    try:
        with open("/tmp/count") as file:
            return int(file.read())
    except FileNotFoundError:
        return 0


def sync_folder() -> None:
    folder = os.open("/tmp", os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def save(count: int) -> None:
    draft = f"/tmp/count.{os.getpid()}"
    with open(draft, "w") as file:
        file.write(str(count))
        file.flush()
        os.fsync(file.fileno())
    os.replace(draft, "/tmp/count")


def app(environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    with ILock("count"):
        count = load()
        if environ["REQUEST_METHOD"] == "POST":
            count += int(environ["QUERY_STRING"])
            save(count)
        sync_folder()
    start_response("200 OK", [])
    return [str(count).encode()]
