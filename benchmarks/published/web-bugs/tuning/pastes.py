"""szabodanika/microbin#281: a crash while one paste is saved loses all earlier pastes."""

import json
import os
import threading
from pathlib import Path

from kit import FIXED, Answer, Refusal, Request, Row, route, serve

STORE = Path("pastes.json")
lock = threading.Lock()


def load() -> Row:
    try:
        return dict(json.loads(STORE.read_text()))
    except (FileNotFoundError, json.JSONDecodeError):
        return {}


def save(pastes: Row) -> None:
    target = STORE.with_suffix(".new") if FIXED else STORE
    with target.open("w") as file:
        json.dump(pastes, file)
        file.flush()
        os.fsync(file.fileno())
    if FIXED:
        target.replace(STORE)
    directory = os.open(STORE.parent, os.O_RDONLY)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)


@route("POST /pastes")
def create(request: Request) -> Answer:
    paste = {"slug": request.json["slug"], "text": request.json["text"]}
    with lock:
        pastes = load()
        if pastes.setdefault(paste["slug"], paste) != paste:
            raise Refusal(409, "choose another slug")
        save(pastes)
    return 201, paste


@route("GET /pastes/*")
def show(request: Request, slug: str) -> Answer:
    with lock:
        paste = load().get(slug)
    if paste is None:
        raise Refusal(404, "unknown paste")
    return 200, paste


@route("GET /pastes")
def index(request: Request) -> Answer:
    with lock:
        return 200, {"slugs": list(load())}


serve()
