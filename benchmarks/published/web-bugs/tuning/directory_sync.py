"""glpi-project/glpi#984: a sync disables users when the directory server does not answer."""

from urllib.parse import quote

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    call,
    db,
    route,
    serve,
    transaction,
)


def search(login: str) -> list[Row]:
    """Looks a user up in the directory. An HTTP API takes the place of LDAP."""
    try:
        return list(call("GET", f"directory.example.com/people/{quote(login)}")["entries"])
    except OSError:
        if FIXED:
            raise
        return []


@route("POST /users")
def import_user(request: Request) -> Answer:
    login = request.json["login"]
    entries = search(login)
    if not entries:
        raise Refusal(404, "the directory has no such user")
    return 201, db.create("users", login=login, department=entries[0]["department"])


@route("POST /users/*/sync")
def synchronize(request: Request, user: str) -> Answer:
    with transaction() as sql:
        login = sql.one("select login from users where id = %s for update", user)["login"]
        if entries := search(login):
            sql("update users set department = %s where id = %s", entries[0]["department"], user)
        else:
            sql("update users set active = false where id = %s", user)
    return 200, {"synchronized": login}


@route("GET /users/*")
def show(request: Request, user: str) -> Answer:
    return 200, db.one("select * from users where id = %s", user)


serve()
