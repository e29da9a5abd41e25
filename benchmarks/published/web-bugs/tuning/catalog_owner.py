"""unitycatalog/unitycatalog#508: a failure during creation leaves a catalog that no user can access."""

from kit import FIXED, Answer, Request, Row, Sql, db, digest, route, serve, transaction


def caller(request: Request) -> int:
    return int(db.one("select id from users where token = %s", request.token, missing=401)["id"])


def owned(sql: Sql, user: int, name: str, missing: int = 403) -> Row:
    statement = "select c.* from catalogs c join grants on catalog_id = c.id where user_id = %s and name = %s"
    return sql.one(statement, user, name, missing=missing)


@route("POST /users")
def register(request: Request) -> Answer:
    email = request.json["email"]
    user = db.create("users", email=email, hash=digest(request.json["password"], email))
    return 201, {"token": user["token"]}


@route("POST /catalogs")
def create(request: Request) -> Answer:
    user, name = caller(request), request.json["name"]
    with transaction() as sql:
        for catalog in sql("insert into catalogs (name) values (%s) on conflict do nothing returning id", name):
            if not FIXED:
                sql.commit()
            sql.create("grants", catalog_id=catalog["id"], user_id=user, privilege="owner")
        return 201, owned(sql, user, name, missing=409)


@route("GET /catalogs/*")
def show(request: Request, name: str) -> Answer:
    return 200, owned(db, caller(request), name)


serve()
