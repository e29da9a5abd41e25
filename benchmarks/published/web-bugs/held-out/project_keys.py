"""langfuse/langfuse#17651: a key that is used while it is deleted keeps authenticating."""

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    db,
    digest,
    redis,
    repeat,
    route,
    serve,
)

LIFETIME = 300
REVOKED = "revoked"


def cache_key(secret: str) -> str:
    return f"api-key:{digest(secret, 'api-key')}"


def own_project(request: Request) -> Row:
    return db.one("select * from projects where token = %s", request.token, missing=401)


@route("POST /projects")
def create_project(request: Request) -> Answer:
    name = request.json["name"]
    project = db.create("projects", name=name, password=digest(request.json["password"], name))
    return 201, {"id": project["id"], "token": project["token"]}


@route("POST /keys")
def create_key(request: Request) -> Answer:
    return 201, db.create("api_keys", project_id=own_project(request)["id"], note=request.json["note"])


@route("GET /keys")
def list_keys(request: Request) -> Answer:
    project = own_project(request)["id"]
    return 200, db("select id, note from api_keys where project_id = %s and status = 'active' order by id", project)


def finish_deletion(key: Row) -> None:
    # The marker also stops requests that have already read the row from caching it.
    redis("SET", cache_key(key["secret"]), REVOKED, "EX", LIFETIME)
    db("update api_keys set status = 'deleted' where id = %s", key["id"])


@route("DELETE /keys/*")
def delete_key(request: Request, key_id: str) -> Answer:
    key = db.one("select * from api_keys where id = %s and project_id = %s", key_id, own_project(request)["id"])
    if FIXED:
        db("update api_keys set status = 'deleting' where id = %s and status = 'active'", key_id)
        finish_deletion(key)
    else:
        redis("DEL", cache_key(key["secret"]))
        db("update api_keys set status = 'deleted' where id = %s", key_id)
    return 200, {"id": key["id"]}


def authenticate(secret: str) -> str:
    name = cache_key(secret)
    cached = redis("GET", name) if FIXED else redis("GETEX", name, "EX", LIFETIME)
    if cached == [REVOKED]:
        raise Refusal(401, "no matching record")
    if cached:
        return cached[0]
    key = db.one("select * from api_keys where secret = %s and status = 'active'", secret, missing=401)
    redis("SET", name, key["project_id"], "NX", "EX", LIFETIME)
    return str(key["project_id"])


@route("GET /public/project")
def show_project(request: Request) -> Answer:
    return 200, db.one("select id, name from projects where id = %s", authenticate(request.token))


def finish_deletions() -> None:
    for key in db("select * from api_keys where status = 'deleting' order by id"):
        finish_deletion(key)


if FIXED:
    repeat(finish_deletions)
serve()
