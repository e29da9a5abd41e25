"""A WSGI application that greets each client."""
from collections.abc import Callable


def application(_: object, start: Callable[[str, list[tuple[str, str]]], object]) -> list[bytes]:
    start("200 OK", [])
    return [b"hello"]
