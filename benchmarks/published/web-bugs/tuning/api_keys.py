"""majiayu000/litellm-rs#959: a revoked API key still works after a failed cache invalidation."""

from contextlib import suppress

from kit import FIXED, Answer, Request, db, redis, route, serve


def authenticate(token: str) -> None:
    if not FIXED:
        with suppress(OSError):
            if redis("GET", f"key:{token}"):
                return
    key = db.one("select id from keys where token = %s and active", token, missing=401)
    if not FIXED:
        with suppress(OSError):
            redis("SET", f"key:{token}", key["id"], "EX", 300)


@route("POST /keys")
def create(request: Request) -> Answer:
    return 201, db.create("keys", name=request.json["name"])


@route("GET /models")
def models(request: Request) -> Answer:
    authenticate(request.token)
    return 200, {"models": ["small", "large"]}


@route("POST /keys/*/revoke")
def revoke(request: Request, key: str) -> Answer:
    token = db.one("select token from keys where id = %s", key)["token"]
    with suppress(OSError):
        redis("DEL", f"key:{token}")
    return 200, db.one("update keys set active = false where id = %s returning id, name, active", key)


@route("GET /keys/*")
def show(request: Request, key: str) -> Answer:
    return 200, db.one("select id, name, active from keys where id = %s", key)


serve()
