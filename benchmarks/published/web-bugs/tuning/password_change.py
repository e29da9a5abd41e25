"""repsyio/repsy#319: the background update after a login restores the previous password."""

import threading

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    db,
    digest,
    repeat,
    route,
    serve,
    transaction,
)

logged_in = threading.Event()


@route("POST /users")
def register(request: Request) -> Answer:
    name = request.json["name"]
    return 201, {"id": db.create("users", name=name, hash=digest(request.json["password"], name))["id"]}


@route("POST /login")
def log_in(request: Request) -> Answer:
    name = request.json["name"]
    hashed = digest(request.json["password"], name)
    with transaction() as sql:
        user = sql.one("select id, token from users where name = %s and hash = %s", name, hashed, missing=401)
        sql("insert into login_events (user_id) values (%s)", user["id"])
    logged_in.set()
    return 200, user


@route("GET /profile")
def show(request: Request) -> Answer:
    return 200, db.one("select id, name from users where token = %s", request.token, missing=401)


@route("PUT /users/*/password")
def change_password(request: Request, user: str) -> Answer:
    with transaction() as sql:
        row = sql.one("select * from users where id = %s for no key update", user)
        old, new = (digest(request.json[field], row["name"]) for field in ("old", "new"))
        if row["hash"] == old:
            sql("update users set hash = %s, token = default where id = %s", new, user)
        elif row["hash"] != new:
            raise Refusal(401, "the old password is wrong")
    return 200, {"changed": True}


def record_logins() -> None:
    logged_in.wait(2)
    logged_in.clear()
    with transaction() as sql:
        for event in sql("delete from login_events returning *"):
            user = sql.one("select * from users where id = %s", event["user_id"])
            last_login = max(event["at"], user["last_login"] or event["at"])
            if FIXED:
                sql("update users set last_login = %s where id = %s", last_login, user["id"])
            else:
                row = (user["name"], user["hash"], user["token"], last_login)
                sql("update users set (name, hash, token, last_login) = %s where id = %s", row, user["id"])


repeat(record_logins, pause=0)
serve()
